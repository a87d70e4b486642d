# Sourced by ./test, ./meshd and scripts in build/: finds a JDK, installs programs that are missing, and shows progress.
java_version=25

# Whether $1 is a Java home of version 25 or newer that has the file $2. Its "release" file is read: faster than java.
is_java() {
    [[ -x $1/$2 && -r $1/release ]] || return 1
    local line
    while IFS= read -r line; do
        if [[ $line =~ ^JAVA_VERSION=\"([0-9]+) ]]; then
            ((BASH_REMATCH[1] >= java_version))
            return
        fi
    done <"$1/release"
    return 1
}

# find_java FILE: prints the first such Java home.
find_java() {
    local on_path= candidate
    on_path=$(command -v java) && on_path=$(readlink -f "$on_path") || true
    for candidate in "${JAVA_HOME:-}" "${on_path%/bin/java}" /usr/lib/jvm/*; do
        if [[ -n $candidate ]] && is_java "$candidate" "$1"; then
            echo "$candidate"
            return
        fi
    done
    return 1
}

# with_progress TEXT COMMAND...: shows TEXT every five seconds while the command runs, with the module that Maven is
# building, and the command's output only if it fails.
with_progress() {
    local text=$1 log ticker status=0
    shift
    log=$(mktemp)
    echo "$text" >&2
    (
        begun=$SECONDS
        # It also ends if the script is interrupted.
        while sleep 5 3>&- && kill -0 $$ 2>/dev/null; do
            module=$(sed -nE 's/^\[INFO\] Building meshd: (\w+) .*\[([0-9]+)\/([0-9]+)\]$/, \1 (\2 of \3)/p' "$log" | tail -1)
            echo "$text: $((SECONDS - begun)) s$module" >&3
        done
        rm -f "$log"
    ) 3>&2 >/dev/null 2>&1 9>&- &
    ticker=$!
    "$@" >"$log" 2>&1 </dev/null || status=$?
    kill "$ticker" 2>/dev/null || true
    wait "$ticker" 2>/dev/null || true
    ((status == 0)) || grep -v '^\[INFO\]' "$log" | tail -60 >&2
    rm -f "$log"
    return "$status"
}

apt_install() {
    export DEBIAN_FRONTEND=noninteractive
    apt-get install -qq -y --no-install-recommends "$@" \
        || { apt-get update -qq && apt-get install -qq -y --no-install-recommends "$@"; }
}

# Prints the package with a JDK that apt knows. A fresh system knows none until root has fetched the lists.
jdk_package() {
    local try package
    for try in known fetched; do
        for package in "openjdk-$java_version-jdk-headless" "temurin-$java_version-jdk"; do
            if apt-cache show "$package" >/dev/null 2>&1; then
                echo "$package"
                return
            fi
        done
        if [[ $try == known ]] && ((EUID == 0)); then
            with_progress "meshd: looking for a JDK" apt-get update -qq || true
        fi
    done
    if ((EUID != 0)) && ! apt-cache show maven >/dev/null 2>&1; then
        echo "openjdk-$java_version-jdk-headless"
    fi
}

# needs PROGRAM=PACKAGE...: as root, installs what is missing; else names the command that does. The word jdk stands for
# a JDK that can build meshd. With only_tell=1, not even root installs anything.
needs() {
    local pair package missing=() has_apt=
    ! command -v apt-get >/dev/null 2>&1 || has_apt=1
    for pair in "$@"; do
        package=${pair#*=}
        if [[ $pair == jdk ]]; then
            ! find_java bin/javac >/dev/null || continue
            package=${has_apt:+$(jdk_package)}
            if [[ -z $package ]]; then
                echo "error: meshd needs a JDK, version $java_version or newer${has_apt:+, and apt knows none}:" \
                    "install one, such as Eclipse Temurin, in /usr/lib/jvm, or set JAVA_HOME to it" >&2
                return 1
            fi
        elif PATH="$PATH:/usr/sbin:/sbin" command -v "${pair%%=*}" >/dev/null 2>&1; then
            continue
        elif [[ -z $has_apt ]]; then
            package=${pair%%=*}
        fi
        [[ " ${missing[*]} " == *" $package "* ]] || missing+=("$package")
    done
    ((${#missing[@]} > 0)) || return 0
    if [[ -z $has_apt ]]; then
        echo "error: these programs are missing: ${missing[*]}. Install them, and try again" >&2
        return 1
    fi
    if ((EUID != 0)) || [[ -n ${only_tell:-} ]]; then
        echo "error: programs are missing. To install them, run:" \
            "sudo apt-get update && sudo apt-get install --no-install-recommends ${missing[*]}" >&2
        return 1
    fi
    echo "meshd needs ${missing[*]}" >&2
    with_progress "installing them" apt_install "${missing[@]}"
}

# Runs Maven on the JDK that builds meshd, so that all modules share one compiler.
maven() {
    JAVA_HOME=$(find_java bin/javac) mvn -B -Dstyle.color=never "$@"
}

# Ends a script that makes systems and machines of its own.
needs_root_on_x86_64() {
    if [ "$(id -u)" -ne 0 ] || [ "$(uname -m)" != x86_64 ]; then
        echo "error: this needs root on an x86-64 machine" >&2
        exit 1
    fi
}
