#!/usr/bin/env bash
# Types commands as a new user would: in a new, minimal Debian, with sudo, in a clone of the last commit. The system gets
# nothing from this machine but its network settings and the files that Maven has downloaded. Needs root.
# Usage: build/fresh.sh [COMMAND...]; without any, the two commands with which the README begins.
#        build/fresh.sh 'sudo ./test long'
set -euo pipefail
cd "$(dirname "$0")/.."
. build/lib/needs.sh
. build/lib/system.sh
((EUID == 0)) || { echo "error: a fresh system needs root: sudo $0" >&2 && exit 1; }

commands=("$@")
((${#commands[@]} > 0)) || mapfile -t commands < <(sed -nE 's/^host\$ (sudo [^#]*[^# ]).*/\1/p' README.md)
(($# > 0 || ${#commands[@]} == 2)) || { echo "error: the README does not begin with two commands" >&2 && exit 1; }

folder=$(mktemp -d /var/tmp/meshd-fresh.XXXXXX)
system=$folder/system
downloads=~/.m2/repository
session=

finish() {
    # With the first process of a PID namespace, the kernel ends all others.
    [[ -z $session ]] || { kill -KILL "$session" && wait "$session"; } 2>/dev/null || true
    rm -rf --one-file-system "$folder"
}
trap finish EXIT

# type_in COMMAND: nothing that it starts outlives it.
type_in() {
    local status=0
    env -i unshare --pid --fork --kill-child bash -c '. build/lib/system.sh; in_system "$@"; exit' - \
        "$system" --bind "$downloads" /srv/downloads \
        env --default-signal runuser --login user --command "cd meshd && $1" </dev/null &
    session=$!
    wait "$session" || status=$?
    session=
    return "$status"
}

enabled_services() { (cd "$system/etc/systemd/system" && find . -path '*.wants/*' -printf '%f\n' | sort); }

make_system "$system" trixie --include=ca-certificates,git,sudo
mkdir -p "$downloads"
# A proxy in this machine's network may have a certificate authority of its own.
[[ ! -d /usr/local/share/ca-certificates ]] || cp -rL /usr/local/share/ca-certificates "$system/usr/local/share"
apt-config dump Acquire | { grep -i proxy || true; } >"$system/etc/apt/apt.conf.d/proxy"
echo "127.0.0.1 localhost $HOSTNAME" >"$system/etc/hosts"
echo 'MAVEN_OPTS=-Dmaven.repo.local.tail=/srv/downloads' >"$system/etc/mavenrc"
echo 'user ALL=(ALL) NOPASSWD: ALL' >"$system/etc/sudoers.d/user"
# The system is thrown away, so dpkg need not wait for the disk.
echo force-unsafe-io >"$system/etc/dpkg/dpkg.cfg.d/unsafe-io"
# A server would listen in this machine's network.
printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$system/usr/sbin/policy-rc.d"
git bundle create --quiet "$system/srv/meshd.bundle" HEAD
in_system "$system" env -i PATH=/usr/sbin:/usr/bin sh -ec '
    update-ca-certificates >/dev/null 2>&1
    useradd --create-home --shell /bin/bash user
    runuser --login user --command "git --no-advice clone --quiet /srv/meshd.bundle meshd"'
services=$(enabled_services)

for command in "${commands[@]}"; do
    echo "fresh\$ $command"
    SECONDS=0
    type_in "$command" || { echo "error: \`$command\` fails on a fresh system, with status $?" >&2 && exit 1; }
    echo "fresh: \`$command\` took $SECONDS s"
done

added=$(comm -13 <(echo "$services") <(enabled_services) | xargs)
if (($# == 0)) && [[ -n $added ]]; then
    echo "error: the commands of the README have enabled $added: see the last column of build/programs.txt" >&2
    exit 1
fi
