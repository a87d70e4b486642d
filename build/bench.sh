#!/usr/bin/env bash
# Prints the figures of docs/performance.md and docs/developers/benchmarks.md as Markdown.
set -euo pipefail
shopt -s inherit_errexit
cd "$(dirname "$0")/.."
. build/lib/needs.sh
. build/lib/programs.sh
for part in build/bench/*.sh; do
    # shellcheck source=/dev/null
    . "$part"
done
export LC_ALL=C.UTF-8 PATH="$PATH:/usr/sbin:/sbin"

usage() {
    cat <<'END'
Usage: build/bench.sh [--wireguard PROGRAM] [--rounds N] [--minutes N] [--hosts N] [SECTION]...

Measures meshd on this machine and prints Markdown. Needs root. Nothing leaves the network namespaces that it makes.

  --wireguard PROGRAM  the wireguard-go to compare with (default: that of the distribution)
  --rounds N           rounds in which the systems take turns (default 5)
  --minutes N          length of the section memory, idle time of office, and half that of idle (default 60)
  --hosts N            hosts of the section office, from 8 to 250; each needs about 100 MB (default 48)

Sections (default: all):
  throughput   one TCP stream, direct and relayed, and its processor time
  https        a download through `expose --https` and through Caddy
  userspace    hosts on the JDK alone: the WireGuard app and a gateway, beside Nebula
  devices      a gateway with 50 busy WireGuard devices
  upload       pings beside an upload on slow lines
  pings        pings, UDP, memory, and an idle daemon
  commands     the time that commands take
  keys         many trusted keys
  events       the cost of an event among many peers
  membership   simulated meshes
  idle         the traffic of 100 simulated members that send nothing
  office       joins, idle cost, first connections and a removal among many real daemons, and in the simulator
  crowd        200 simulated members return to a slow seed
  decisions    the signed log
  policy       500 rules among 1,000 hosts
  paths        gaps when paths fail
  memory       resident memory under light traffic; may run beside another call
END
}

fail() {
    echo "error: $1" >&2
    exit "${2:-1}"
}

wireguard=wireguard-go rounds=5 minutes=60 office_hosts=48 sections=()
while (($#)); do
    case $1 in
        -h | --help) usage && exit ;;
        --wireguard)
            wireguard=$(type -P "${2:-}") || fail "--wireguard needs the absolute path of a program" 2
            shift
            ;;
        --rounds | --minutes)
            [[ ${2:-} =~ ^[1-9][0-9]{0,3}$ ]] || fail "$1 needs a whole number from 1 to 9999" 2
            declare "${1#--}=$2"
            shift
            ;;
        --hosts)
            [[ ${2:-} =~ ^[1-9][0-9]{0,2}$ ]] && (($2 >= 8 && $2 <= 250)) \
                || fail "--hosts needs a whole number from 8 to 250" 2
            office_hosts=$2
            shift
            ;;
        *)
            declare -F "section_$1" >/dev/null || fail "unknown argument \"$1\"; see build/bench.sh --help" 2
            sections+=("$1")
            ;;
    esac
    shift
done
((${#sections[@]})) || sections=(throughput https userspace devices upload pings commands keys events membership crowd
    idle office decisions policy paths memory)
((EUID == 0)) || fail "network namespaces need root: sudo build/bench.sh"
needs ip=iproute2 nft=nftables conntrack=conntrack ping=iputils-ping iperf3=iperf3 jq=jq wg=wireguard-tools \
    curl=curl "$wireguard=wireguard-go" >&2

# Builds meshd if that is necessary. The version names the commit.
version=$(./meshd version)
export MESHD_NO_BUILD=1
top=$(mktemp -d)
trap 'remove_hosts; rm -rf "$top"' EXIT
# iperf3 and ping end at SIGINT as if they were finished.
trap 'exit 130' INT TERM

echo "$version and $("$wireguard" --version | sed -n 1p) on $(nproc) cores of" \
    "$(lscpu | sed -n 's/^Model name: *//p' | sed -n 1p), $(. /etc/os-release && echo "$PRETTY_NAME")," \
    "Linux $(uname -r). Medians of $rounds rounds."
for section in "${sections[@]}"; do
    work=$(mktemp -d "$top/XXX") SECONDS=0
    "section_$section"
    remove_hosts
    echo "$section took $SECONDS s; load average $(cut -d ' ' -f 1 /proc/loadavg)" >&2
done
