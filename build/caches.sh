#!/usr/bin/env bash
# Makes the start-up caches of a build: called by daemon/pom.xml before the integration tests, which start the program some
# thousand times. TOOLCHAIN_JAVA_HOME is the JDK of the build.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
java_home=${TOOLCHAIN_JAVA_HOME:-$MAVEN_JAVA_HOME} program=$root/daemon/target/dist launcher=$root/meshd
# shellcheck source=packaging/launch.sh
. "$root/packaging/launch.sh"
if [[ ! -e $program/meshd.aot || -n $(find "$program/lib" -newer "$program/meshd.aot" -print -quit) ]]; then
    rm -f "$program"/*.aot
    make_caches "$program" "$root/daemon/target"
fi
