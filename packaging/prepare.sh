#!/usr/bin/env bash
# What of a package is neither in the repository nor a library: called by the build (daemon/pom.xml) with the folder to
# make it in and that of the libraries; TOOLCHAIN_JAVA_HOME is the JDK of the build. A third folder is a Debian system of any
# architecture, whose JDK becomes the runtime in place of that of the build.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."
out=$1 lib=$2 system=${3%/}
jdk=${TOOLCHAIN_JAVA_HOME:-$MAVEN_JAVA_HOME}
source=$jdk
[[ -z $system ]] || source=$(echo "$system"/usr/lib/jvm/java-25-openjdk-*)
# The packages ask for glibc 2.28.
oldest_glibc=28

# The modules of Java that the libraries touch. Not those that they only offer to use: java.desktop (beans for Jackson,
# AWT for JNA), java.sql (Jackson, Bouncy Castle), jdk.jfr (Netty). PackageIT compares.
modules=java.base,java.logging,java.management,java.naming,java.xml,jdk.net,jdk.unsupported

# A distribution builds its JDK for its own C library, and Debian 13's does not start on Debian 12.
add_glibc() {
    local runtime=$out/runtime needed machine libraries program
    needed=$(grep -aho 'GLIBC_2\.[0-9]*' "$runtime"/lib/{server/libjvm,libjava,libjli}.so | cut -d. -f2 | sort -n | tail -n 1)
    ((needed > oldest_glibc)) || return 0
    machine=$(sed -n 's/^OS_ARCH="\(.*\)"/\1/p' "$source/release")
    libraries=$system/usr/lib/$machine-linux-gnu
    [[ -d $libraries ]] || libraries=$system/usr/lib64
    mkdir "$runtime/lib/glibc"
    echo "$needed" >"$runtime/lib/glibc/needed"
    cp "$libraries"/{libc.so.6,libm.so.6,libdl.so.2,libpthread.so.0,librt.so.1} "$runtime/lib/glibc/"
    cp "$(compgen -G "$libraries/ld-linux-${machine/_/-}.so.?" || echo "$system"/lib/ld-linux-*)" "$runtime/bin/ld.so"
    for program in bin/java lib/jspawnhelper; do
        mv "$runtime/$program" "$runtime/bin/${program#*/}.elf"
        cp packaging/with-glibc "$runtime/$program"
    done
}

# Line numbers of the JDK's own classes are left out, compression is left to the archive: the runtime is smaller there,
# and faster where it runs.
make_runtime() {
    local recipe file from=()
    [[ -z $system ]] || from=(--module-path "$source/jmods")
    recipe="$(cat "$source/release" packaging/{prepare.sh,with-glibc})"
    [[ -e $out/runtime.recipe && $(<"$out/runtime.recipe") == "$recipe" ]] && return
    rm -rf "$out/runtime" "$out/runtime.recipe"
    "$jdk/bin/jlink" "${from[@]}" --add-modules "$modules" --strip-java-debug-attributes --no-header-files --no-man-pages \
        --compress zip-0 --output "$out/runtime"
    rm "$out/runtime/bin/keytool" "$out/runtime/lib/jexec"
    # In Debian's modules, the native code has its symbols for debugging: hundreds of megabytes.
    for file in "$out"/runtime/{bin/java,lib/jspawnhelper,lib/*.so,lib/server/*.so}; do
        cp "$source/${file#"$out"/runtime/}" "$file"
    done
    add_glibc
    # Licences that modules share are links, which not every archiver keeps.
    cp -RL "$out/runtime/legal" "$out/legal"
    rm -rf "$out/runtime/legal"
    mv "$out/legal" "$out/runtime/legal"
    printf %s "$recipe" >"$out/runtime.recipe"
}

# Manual pages and completions come from what `meshd help` knows; where they lie is the same below /usr.
make_share() {
    rm -rf "$out/share" "$out/manual"
    mkdir -p "$out/share/doc/meshd"
    gzip -9nc CHANGELOG.md >"$out/share/doc/meshd/changelog.gz"
    cp packaging/deb/copyright LICENSE README.md "$out/share/doc/meshd/"
    cp -r docs authorized_keys.example "$out/share/doc/meshd/"
    cp -r "$out/licences" "$out/share/doc/meshd/"
    # Only build/release.sh provides it.
    [[ ! -e packaging/release/key.asc ]] || install -Dm 644 packaging/release/key.asc "$out/share/meshd/key.asc"
    # Of libraries that bring none.
    find "$out/share" -type d -empty -delete
    "$jdk/bin/java" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp "$lib/*" io.meshd.operator.cli.Manual \
        "$out/manual"
    mkdir -p "$out"/share/{man,bash-completion/completions,zsh/vendor-completions,fish/vendor_completions.d}
    cp -r "$out"/manual/man? "$out/share/man/"
    gzip -9n "$out"/share/man/*/*
    cp "$out/manual/completions/meshd.bash" "$out/share/bash-completion/completions/meshd"
    cp "$out/manual/completions/_meshd" "$out/share/zsh/vendor-completions/"
    cp "$out/manual/completions/meshd.fish" "$out/share/fish/vendor_completions.d/"
}

# The package without a runtime differs in what it depends on.
make_control() {
    rm -rf "$out/control-all"
    cp -r packaging/deb/control "$out/control-all"
    cp packaging/deb/all/* "$out/control-all/"
}

mkdir -p "$out"/folders/{bin,libexec,lib/{systemd/system,sysusers.d},native/{META-INF/native,com/sun/jna},share/polkit-1/rules.d}
make_runtime
make_share
make_control
# What tells this build from others, wherever the two caches of loaded classes depend on it.
cat "$lib"/*.jar "$out"/runtime/lib/{modules,server/libjvm.so} packaging/{meshd,*.sh,make-caches} | sha256sum \
    | cut -c1-16 >"$out/build"
