#!/usr/bin/env bash
# Runs Maven 3.10 or newer with these arguments, on a JDK 25. If `mvn` is older, it first fetches that version into .build.
set -euo pipefail
. "$(dirname "$0")/lib/needs.sh"
needs jdk mvn=maven
maven "$@"
