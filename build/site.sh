#!/usr/bin/env bash
# Builds the manual as a web site in target/site, and fails if a link leads to no file.
# Usage: build/site.sh [URL]; with the address of a release, the commands install from there.
set -euo pipefail
cd "$(dirname "$0")/.."
. build/lib/needs.sh
needs mkdocs=mkdocs /usr/share/mkdocs/themes/material=mkdocs-material \
    /usr/lib/python3/dist-packages/mkdocs_redirects=mkdocs-redirects /usr/share/javascript/lunr/lunr.js=libjs-lunr

# The pages keep their relative places, so that their links work in a checkout too.
sources=target/site-sources
rm -rf "$sources"
mkdir -p "$sources"
tar -c --exclude=target docs {README,CHANGELOG,CONTRIBUTING,SECURITY}.md LICENSE authorized_keys.example \
    packaging/{README.md,release/compose.yaml} | tar -x -C "$sources"

# Visitors have no checkout.
sed -i '/^<!-- checkout -->/,/^<!-- end -->/d' "$sources/README.md"
# GitHub needs this escape for code in tables, and Python-Markdown would show it.
sed -i '/^|/s/\\|/|/g' "$sources/docs/reference/cli.md"
if (($# > 0)); then
    find "$sources" -name '*.md' -exec sed -i -e "s|RELEASE_URL|$1|g" -e 's|There is no public release yet\. ||' {} +
fi

mkdocs build --strict

workers=target/site/assets/javascripts/workers
rm -f "$workers"/*.map
cp /usr/share/javascript/lunr/lunr.js docs/search.txt "$workers"
cp packaging/release/search.js "$workers"/search.*.js

# It is empty without site_url, and has the time of the build.
rm target/site/sitemap.xml.gz
return_build "$(pwd -P)"
echo "$PWD/target/site/index.html"
