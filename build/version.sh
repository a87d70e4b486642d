#!/bin/sh
# Prints the version of this build: the release given as argument, and in a clone the time and hash of its commit, such as
# 0.2.0+20261226093000.g1835ff9. So versions rise with each commit, also in a shallow clone, and apt sees an upgrade.
cd "$(dirname "$0")/.." || exit 1
if [ -e .git ] && commit=$(TZ=UTC git log -1 --no-show-signature --abbrev=7 --date=format-local:%Y%m%d%H%M%S --format=%cd.g%h 2>/dev/null); then
    git diff --quiet HEAD 2>/dev/null || commit=$commit.modified
    echo "$1+$commit"
else
    echo "$1"
fi
