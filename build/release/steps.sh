# Sourced by the tests of a release, whose folder is their first argument. It must have been made for this address.
url=http://192.168.64.254:8000
release=$(realpath "${1:?the folder of a release for $url}")
cd "$(dirname "$0")/../.."
. build/lib/needs.sh
. build/lib/system.sh
. build/lib/containers.sh
. build/lib/machine.sh
needs python3=python3
grep -q "^url='$url'" "$release/install.sh" || { echo "error: $release is no release for $url" >&2 && exit 1; }
work=$(mktemp -d /var/tmp/meshd-release-test.XXXXXX)
chmod 755 "$work"

end_release_test() {
    end_hosts
    rm -rf --one-file-system "$work"
}
trap end_release_test EXIT

fails() {
    echo "FAILED: $*" >&2
    exit 1
}

# step WHAT COMMAND...: a command that must succeed. Its output is in $output.
step() {
    output=$("${@:2}" 2>&1) || fails "$1: $output"
    echo "$SECONDS s: $1"
}

# refused WHAT PATTERN COMMAND...: a command that must fail, and say why.
refused() {
    ! output=$("${@:3}" 2>&1) || fails "$1: $output"
    grep -qE "$2" <<<"$output" || fails "$1, with another message: $output"
    echo "$SECONDS s: $1"
}

# soon WHAT SECONDS COMMAND...: something that must become so.
soon() {
    local limit=$((SECONDS + $2))
    until output=$("${@:3}" 2>&1); do
        ((SECONDS < limit)) || fails "$1: $output"
        sleep 1
    done
    echo "$SECONDS s: $1"
}

in_lan() { ip netns exec "$lan" "$@"; }

# Serves a copy of the release, $work/served, which a test may change.
serve() {
    restore
    in_lan python3 -m http.server --bind 192.168.64.254 --directory "$work/served" 8000 &>"$work/server.log" &
    soon "the server answers" 20 in_lan bash -c ': </dev/tcp/192.168.64.254/8000'
}

restore() {
    mkdir -p "$work/served"
    cp -a "$release/." "$work/served"
}

# Changes one byte in the middle of a file.
spoil() {
    python3 -c 'import sys; f = open(sys.argv[1], "r+b"); b = f.read(); f.seek(len(b) // 2); f.write(bytes([b[len(b) // 2] ^ 1]))' "$1"
}

install="curl -fsSL $url/install.sh | sudo"

make_dnf_system() { make_host_system "$1" "$1-dnf" --include=dnf,rpm,gpg,docker-registry,nftables; }

# use_dnf HOST: in place of apt. Debian's rpm knows none of the system's files, so a package of the test provides them.
use_dnf() {
    cat >"$folder/run/$1/system/root/base.spec" <<END
Name: base
Version: 1
Release: 1
Summary: the system
License: none
$(rpm -qp --requires "$release"/rpm/*.x86_64.rpm 2>/dev/null | sed '/^rpmlib/d; s/^/Provides: /')
%description
%files
END
    # Debian has the database in the user's home.
    on "$1" "mkdir -p /etc/rpm && echo '%_dbpath /var/lib/rpm' >/etc/rpm/macros"
    step "$1 has dnf, and no apt" on "$1" "rpmbuild -bb --define '_rpmdir /root' base.spec && rpm -i x86_64/base-*.rpm &&
        rm /usr/bin/apt-get && mkdir -p /etc/dnf/vars && echo 1 >/etc/dnf/vars/releasever"
}
