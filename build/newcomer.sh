#!/usr/bin/env bash
# Types the commands of the README on two clean Debian systems, from the installation to `ssh beta.mesh`, restarts both, and
# uses ssh again. Systemd boots the systems as containers in a network of their own. Needs root on an amd64 Debian. The
# first run makes the system, in .build/newcomer.
# Usage: build/newcomer.sh [trixie | bookworm]; bookworm has no Java 25, and gets the package that brings its own.
set -euo pipefail
cd "$(dirname "$0")/.."
. build/lib/needs.sh
. build/lib/system.sh
. build/lib/containers.sh
suite=${1:-trixie}
kind=all
[[ $suite == trixie ]] || kind=amd64

build_packages
package=$(ls daemon/target/dist/meshd_*_$kind.deb)
name=$(basename "$package")
make_host_system "$suite"
fetch_dependencies "$package"
trap end_hosts EXIT
start_hosts

token=
while IFS= read -r line <&3; do
    host=${line%%\$*}
    command=${line#*\$ }
    command=${command/meshd_*_all.deb/$name}
    command=${command/meshd:\/\/*/$token}
    echo "$SECONDS s: $host\$ $command"
    case $command in
        *"apt install"*) command="yes | $command" ;;
        ssh*) command="$command hostname" ;;
    esac
    output=$(on "$host" "$command" 2>&1) || { echo "$output" && exit 1; }
    tail -n 4 <<<"$output"
    token=$(grep -o 'meshd://[^ ]*' <<<"$output" || echo "$token")
done 3< <({ sed '1,/^## Build and install/d' README.md && sed '/^## /q' README.md; } | grep -E '^(alpha|beta)\$ ')

for host in $hosts; do on "$host" "systemctl poweroff"; done
wait "${containers[@]}"
for host in $hosts; do boot "$host"; done
for host in $hosts; do await_boot "$host"; done
for _ in $(seq 10); do
    if [[ $(on alpha "ssh -o ConnectTimeout=2 beta.mesh hostname" 2>&1) == *beta ]]; then
        on alpha "getent hosts example.org"
        on beta "ssh alpha.mesh hostname" 2>&1
        echo "$SECONDS s: both hosts are back after the restart"
        exit 0
    fi
    sleep 1
done
echo "error: after the restart, alpha does not find beta" >&2
exit 1
