# Sourced by what stands in a package: where Java is, and the caches of loaded classes (see launch.sh).
java_home=$program/runtime
# The package for all architectures uses the Java of the system.
if [ ! -e "$java_home" ]; then
    for java_home in /usr/lib/jvm/java-25-openjdk-*; do
        [ ! -x "$java_home/bin/java" ] || break
    done
fi

# One folder for each build, since the JVM tells another build of the same version by nothing but the sizes of its files.
read -r build <"$program/lib/build"

# Beside the program, where whoever installed it made them; else this user's own.
shared_caches=$program/cache
own_caches=${XDG_CACHE_HOME:-${HOME:-/nonexistent}/.cache}/meshd
# Root, who owns /, may have the environment of another user, as with `sudo -E`. That user could replace the code.
# shellcheck disable=SC3067
[ ! -O / ] || own_caches=/root/.cache/meshd

# Sets $caches. What another user wrote is not touched, for it is code; who can write beside the program could as well
# change the program.
find_caches() {
    caches=$shared_caches/$build
    # -O is known to every shell that is about.
    # shellcheck disable=SC3067
    if [ ! -e "$caches" ] && [ -O "$own_caches/$build" ]; then
        caches=$own_caches/$build
    fi
    is_of_this_java "$caches" || caches=
}

# The empty file "java" beside the caches has the time of the Java that made them. Another one cannot use them.
is_of_this_java() {
    # shellcheck disable=SC3013
    [ -e "$1/java" ] && [ ! "$1/java" -nt "$java_home/lib/modules" ] && [ ! "$1/java" -ot "$java_home/lib/modules" ]
}

# Stops the process group of the make-caches that `meshd up` has started, and waits until it has cleaned up.
stop_making_caches() {
    for lock in "$shared_caches/lock" "$own_caches/lock"; do
        # shellcheck disable=SC3067
        if [ -O "$lock" ] && read -r pid <"$lock" && grep -qsF "$program/libexec/make-caches" "/proc/$pid/cmdline" \
            && kill -TERM "-$pid" 2>/dev/null; then
            flock -w 10 "$lock" true || true
        fi
    done
}
