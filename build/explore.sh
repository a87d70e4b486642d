#!/usr/bin/env bash
# For ./test explore MINUTES [NAME...]: compiles the tests of all modules, and runs the random ones with new seeds.
set -euo pipefail
cd -P "$(dirname "$0")/.."
. build/lib/needs.sh
if [[ ! ${1:-} =~ ^[1-9][0-9]{0,4}$ ]]; then
    echo "error: give the time in whole minutes, from 1 to 99999: ./test explore 60" >&2
    exit 2
fi

# The daemon's tests have the libraries of all modules.
with_progress "compiling the tests" maven -T 2 -Punchecked -pl daemon -am test-compile dependency:build-classpath \
    -DexcludeGroupIds=io.meshd -Dmdep.outputFile=target/unchecked/libraries.txt
path=
for folder in */target/unchecked/{classes,test-classes}; do
    [[ $folder == library/* ]] || path+=$PWD/$folder:
done

LC_ALL=C.UTF-8 exec "$(find_java bin/javac)/bin/java" -ea -Xmx1g -XX:+UseSerialGC -XX:MarkSweepAlwaysCompactCount=1 \
    -XX:+UseTransparentHugePages -Xlog:pagesize=off \
    --add-opens=java.base/java.{util,lang}=ALL-UNNAMED --enable-native-access=ALL-UNNAMED \
    --sun-misc-unsafe-memory-access=allow -cp "$path$(<daemon/target/unchecked/libraries.txt)" \
    io.meshd.daemon.explore.Explorer "$@"
