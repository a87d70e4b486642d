#!/usr/bin/env bash
# Programs of Debian 13 for tests on any Debian, without installing them.
#   build/trixie.sh fetch        unpacks firewalld, nftables and Podman's netavark into .build/trixie-programs
#   build/trixie.sh run WORD...  runs a command there, in the present network namespace and with this machine's /tmp;
#                                ends with 77 when the programs are not there
set -euo pipefail
cd "$(dirname "$0")/.."
. build/needs.sh
. build/system.sh
system=$PWD/.build/trixie-programs

fetch() {
    make_system "$system" trixie --variant=extract \
        --include=base-files,dash,coreutils,mount,netbase,firewalld,dbus-daemon,nftables,netavark \
        --extract-hook='cp /etc/passwd /etc/group "$1/etc"'
}

run() {
    [ -e "$system" ] || { echo "needs programs of Debian 13: build/trixie.sh fetch" >&2; exit 77; }
    in_system "$system" --bind /tmp /tmp "$@"
}

"$@"
