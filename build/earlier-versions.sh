#!/usr/bin/env bash
# Builds the earlier versions from the history, once, into .build/released/COMMIT, and tests that their nodes mesh with
# those of the present version, and that their meshes can be upgraded. The tests need root.
# Usage: build/earlier-versions.sh build          leaves the tests out
#        build/earlier-versions.sh [OPTION...]    gives the options to Maven, such as -Dmeshd.upgrade.orders=all
set -euo pipefail
cd "$(dirname "$0")/.."
. build/lib/needs.sh
# ReleasedMeshd.Version has the same list.
commits=(be90367 00e76e0 3a20039 3826871c 3cdf5263 bc04d494)
# All of them use the libraries of this one, and later ones also those for HTTP/2 and tar files.
libraries=3a20039
folder=$PWD/.build/released
dist=daemon/target/dist

fail() {
    echo "error: $*" >&2
    exit 1
}

# Maven only collects the libraries. Its compiler, with a JVM for each module and the linter, would take minutes.
collect_libraries() (
    mkdir "$work/maven"
    git archive "$libraries" -- pom.xml '*/pom.xml' .mvn | tar -x -C "$work/maven"
    cd "$work/maven"
    # The compiler needs the annotations, too.
    sed -i '/<scope>provided</d' pom.xml
    for library in '<groupId>io.netty</groupId><artifactId>netty-codec-http2</artifactId>' \
        '<groupId>org.apache.commons</groupId><artifactId>commons-compress</artifactId><version>1.28.0</version>'; do
        sed -i "0,/<dependencies>/s||&<dependency>$library</dependency>|" daemon/pom.xml
    done
    export JAVA_HOME=$jdk MAVEN_OPTS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC --enable-native-access=ALL-UNNAMED \
        --sun-misc-unsafe-memory-access=allow ${MAVEN_OPTS:-}"
    maven -q -ntp -DskipTests -Dspotless.check.skip=true -Denforcer.skip=true -Dpackages.skip=true package
    rm "$dist"/lib/meshd-*.jar
)

build() (
    mkdir -p "$work/$1/$dist"
    git archive "$1" | tar -x -C "$work/$1" --exclude='*/src/test'
    cd "$work/$1"
    cp -r "$work/maven/$dist"/{lib,native} "$dist"
    mkdir classes
    for resources in */src/main/resources; do
        cp -r "$resources/." classes
    done
    version=$(sed -n 's|^  <version>\(.*\)</version>|\1|p' pom.xml)
    find classes -name version.properties -exec sed -i "s/\${[a-z]*.version}/$version/" {} +
    find ./*/src/main/java -name '*.java' >sources
    "$jdk/bin/javac" -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC -proc:none -parameters -nowarn -encoding UTF-8 \
        -cp "$dist/lib/*" -d classes @sources
    "$jdk/bin/jar" --create --no-compress --file "$dist/lib/meshd-all.jar" -C classes .
    mv "$work/$1" "$folder/$1"
)

missing=()
for commit in "${commits[@]}"; do
    if [[ ! -e $folder/$commit ]]; then
        git cat-file -e "$commit^{commit}" 2>/dev/null \
            || fail "commit $commit, an earlier version, is not here: this needs a clone with its history"
        missing+=("$commit")
    fi
done

if ((${#missing[@]} > 0)); then
    needs jdk mvn=maven
    jdk=$(find_java bin/javac)
    mkdir -p "$folder"
    work=$(mktemp -d "$folder/building.XXXXXX")
    trap 'rm -rf "$work"' EXIT
    collect_libraries
    builds=()
    for commit in "${missing[@]}"; do
        build "$commit" &
        builds+=($!)
    done
    for pid in "${builds[@]}"; do
        wait "$pid"
    done
fi

if [[ ${1:-} != build ]]; then
    ./test daemon ReleasedVersionIT UpgradeIT PolicyUpgradeIT CertificatesUpgradeIT TakeoverUpgradeIT "$@"
fi
