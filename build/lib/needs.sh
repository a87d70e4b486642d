# Sourced by ./test, ./meshd and scripts in build/: finds a JDK, installs programs that are missing, and shows progress.
java_version=25
# The Maven that the scripts fetch if `mvn` is older than 3.10, and the SHA-512 of its archive.
maven_version=3.10.3
maven_sum=7d3df2acfb4fd2a6e0e2bd19509e336484cc7c205e6c26bdba4cf5656a6513ee64d97e8de0350eb484b8e905c9b4b0058b9a14086293fed788599b593a3c16ff
checkout=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
# After su, root has the path of the user.
[[ :$PATH: == *:/usr/sbin:* ]] || PATH=$PATH:/usr/sbin:/sbin

# Whether $1 is a Java home of version 25 or newer that has the file $2. Its "release" file is read: faster than java.
is_java() {
    [[ -x $1/$2 && -r $1/release && -r $1/lib/modules ]] || return 1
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

# A new machine may still be fetching or installing its updates, and apt cannot wait for all of its locks.
apt_get() {
    local errors status until=$((SECONDS + 600))
    errors=$(mktemp)
    while status=0; do
        LC_ALL=C.UTF-8 DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 apt-get -qq "$@" 2>"$errors" || status=$?
        ((status != 0 && SECONDS < until)) && grep -q 'Could not get lock' "$errors" && sleep 2 || break
    done
    cat "$errors" >&2
    rm "$errors"
    return "$status"
}

# A failure is no end: the source that is out of reach need not be the one that matters.
apt_update() {
    apt_get update || true
}

apt_install() {
    local install=(apt_get install -y --no-install-recommends "$@")
    "${install[@]}" || { apt_update && "${install[@]}"; }
}

# A newer JDK would become the Java of all services of this machine.
keep_default_java() {
    local name mode file
    while read -r name mode file; do
        [[ $mode == auto && -e ${file%/*/*}/bin/java && -e ${file%/*/*}/release ]] || continue
        update-alternatives --quiet --set "$name" "$file"
        [[ $name != java ]] || echo "the default Java stays $file; for the newest: sudo update-java-alternatives --auto" >&2
    done < <(update-alternatives --get-selections)
}

install_packages() {
    [[ $* != *-jdk* ]] || keep_default_java
    # Apt ignores Ctrl-C while dpkg works, and bash would then go on.
    trap 'exit 130' INT
    if ! with_progress "installing them" apt_install --no-remove "$@"; then
        echo "error: apt cannot install $*: see above" >&2
        return 1
    fi
}

# Whether this program, or the file with this absolute path, is there.
has_program() {
    [[ $1 == /* && -e $1 ]] || command -v "$1" >/dev/null 2>&1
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
            with_progress "meshd: looking for a JDK" apt_update
        fi
    done
    # Without the lists, only the release tells.
    if ! apt-cache show maven >/dev/null 2>&1 && grep -qsE '_CODENAME=(trixie|noble)$' /etc/os-release; then
        echo "openjdk-$java_version-jdk-headless"
    fi
}

# Prints the lines that install Eclipse Temurin beside the system's Java. The checksums are those of its makers'
# container images (adoptium/containers).
explain_jdk() {
    local version=25.0.4 build=7 machine sum sudo='sudo '
    echo "error: meshd needs a JDK, version $java_version or newer." \
        "If you have one, name it: ${SUDO_UID:+sudo }JAVA_HOME=FOLDER $0 ..."
    [[ -z ${JAVA_HOME:-} ]] || echo "JAVA_HOME is $JAVA_HOME, which has no bin/javac of such a version."
    case $(uname -sm) in
        'Linux x86_64') machine=x64 sum=e58fcdcd637b25c03ca84cbbcefc70d11efb8f4b4cbd05decc9f661769d77f94 ;;
        'Linux aarch64') machine=aarch64 sum=621f7196f0b682fb557da58bec89bd7dfe5419811fe1c0ba75c9cc8432f084c7 ;;
        *) return 0 ;;
    esac
    local release=https://github.com/adoptium/temurin25-binaries/releases/download/jdk-$version%2B$build
    ((EUID != 0)) || [[ -n ${SUDO_UID:-} ]] || sudo=
    printf '%s\n\n' "These lines install Eclipse Temurin, and leave the default Java as it is. Then repeat your command."
    if ! has_program curl && has_program apt-get; then
        echo "    ${sudo}apt-get update && ${sudo}apt-get install -y ca-certificates curl &&"
    fi
    cat <<END
    curl -fLo temurin.tar.gz $release/OpenJDK25U-jdk_${machine}_linux_hotspot_${version}_$build.tar.gz &&
    echo '$sum  temurin.tar.gz' | sha256sum -c &&
    ${sudo}install -d -m 755 /usr/lib/jvm &&
    ${sudo}tar -xzf temurin.tar.gz --no-same-owner -C /usr/lib/jvm && rm temurin.tar.gz

END
}

# needs PROGRAM=PACKAGE...: as root, installs what is missing; else names the command that does. The word jdk stands for
# a JDK that can build meshd. With only_tell=1, not even root installs anything.
needs() {
    local pair package missing=() has_apt=
    ! has_program apt-get || has_apt=1
    for pair in "$@"; do
        package=${pair#*=}
        if [[ $pair == jdk ]]; then
            ! find_java bin/javac >/dev/null || continue
            package=${has_apt:+$(jdk_package)}
            if [[ -z $package ]]; then
                explain_jdk >&2
                return 1
            fi
        elif has_program "${pair%%=*}"; then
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
        if [[ ${missing[*]} == *-jdk* ]] && has_program java; then
            echo "That changes the default Java. To choose it again: sudo update-alternatives --config java" >&2
        fi
        return 1
    fi
    echo "meshd needs ${missing[*]}" >&2
    install_packages "${missing[@]}"
}

# run_maven PROGRAM ARGUMENT...: runs it on the JDK that builds meshd, so that all modules share one compiler.
run_maven() {
    local settings options=() repository=~root/.m2/repository
    # The user's mirror or proxy also serves root, whose downloads stay out of the user's home.
    if ((EUID == 0)) && [[ -n ${SUDO_UID:-} && -z ${MAVEN_ARGS:-} && ! -e ~root/.m2/settings.xml ]]; then
        settings=$(getent passwd "$SUDO_UID" | cut -d: -f6)/.m2/settings.xml
        [[ ! -e $settings ]] || options=(--settings "$settings" "-Dmaven.repo.local=$repository")
    fi
    JAVA_HOME=$(find_java bin/javac) "$1" -B -Dstyle.color=never "${options[@]}" "${@:2}"
}

# fetch_maven FOLDER: the older `mvn` downloads the newer one, so that the user's mirror and proxy apply.
fetch_maven() (
    local work archive=apache-maven-$maven_version-bin.tar.gz
    mkdir -p "${1%/*}" && work=$(mktemp -d "$1.XXXXXX") || return
    trap 'rm -rf "$work"' EXIT
    cd "$work" && mkdir .mvn || return
    run_maven mvn -q org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy -DoutputDirectory="$work" \
        -Dartifact="org.apache.maven:apache-maven:$maven_version:tar.gz:bin" \
        && sha512sum --check --quiet <<<"$maven_sum  $archive" && tar -xzf "$archive" --no-same-owner || return
    # Another build may have been faster.
    mv -T "apache-maven-$maven_version" "$1" 2>/dev/null || [[ -x $1/bin/mvn ]]
)

# Prints the program of Maven 3.10 or newer. Debian 13 and Ubuntu 24.04 have older ones.
find_maven() {
    local own=$checkout/.build/maven-$maven_version version
    version=$(JAVA_HOME=$(find_java bin/javac) mvn -B --version 2>/dev/null \
        | sed -nE 's/.*Apache Maven ([0-9]+)\.([0-9]+).*/\1 * 100 + \2/p')
    if ((${version:-0} >= 310)); then
        echo mvn
    elif [[ -x $own/bin/mvn ]] || fetch_maven "$own" >&2; then
        echo "$own/bin/mvn"
    else
        echo "error: meshd needs Maven 3.10 or newer, and the older mvn cannot fetch it: see above" >&2
        return 1
    fi
}

maven() {
    local program
    program=$(find_maven) && run_maven "$program" "$@"
}

# Makes the packages of the present sources, in daemon/target/dist.
build_packages() {
    needs jdk mvn=maven
    with_progress "building the packages" maven -T 2 -Punchecked,run -DskipTests -pl daemon -am package
}

# built_by_root CHECKOUT ACTION...: find(1) on root's files among those that builds write. It follows no link, and leaves
# out whole systems, whose files must keep their owners.
built_by_root() {
    local folder
    while IFS= read -r folder; do
        find "$folder" -regex '.*/\.build/\(newcomer\|boot\|trixie-programs.*\)' -prune \
            -o -user 0 "${@:2}" 2>/dev/null || true
    done < <(find "$1" -maxdepth 2 -type d \( -name target -o -name .build \) -prune)
}

# return_build CHECKOUT: after root, the owner of the checkout must be able to build again.
return_build() {
    ((EUID != 0)) || [[ -O $1 ]] || built_by_root "$1" -exec chown -h --reference="$1" {} +
}

# needs_own_build CHECKOUT: fails if a build of root was killed before it returned its files.
needs_own_build() {
    if ((EUID != 0)) && [[ -n $(built_by_root "$1" ! -type l ! -writable -print -quit) ]]; then
        echo "error: files of an earlier build belong to root. Repeat this command once as root, which returns them" >&2
        return 1
    fi
}

# Ends a script that makes systems and machines of its own.
needs_root_on_x86_64() {
    if [ "$(id -u)" -ne 0 ] || [ "$(uname -m)" != x86_64 ]; then
        echo "error: this needs root on an x86-64 machine" >&2
        exit 1
    fi
}
