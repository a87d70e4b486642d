#!/usr/bin/env bash
# Types the commands of the README on two clean Debian systems, from the installation to `ssh beta.mesh`, restarts both, and
# uses ssh again. Systemd boots the systems as containers in a network of their own. Needs root on an amd64 Debian. The
# first run makes the system, in .build/newcomer.
# Usage: build/newcomer.sh [trixie | bookworm]; bookworm has no Java 25, and gets the package that brings its own.
set -euo pipefail
cd "$(dirname "$0")/.."
. build/needs.sh
. build/system.sh
needs_root_on_x86_64
needs systemd-nspawn=systemd-container ip=iproute2 dnsmasq=dnsmasq-base pgrep=procps
suite=${1:-trixie}
kind=all
[[ $suite == trixie ]] || kind=amd64
folder=$PWD/.build/newcomer
system=$folder/$suite
lan=meshd-newcomer
hosts="alpha beta"
# The process id of each host's systemd-nspawn.
declare -A containers=()

init_of() { pgrep --oldest --parent "${containers[$1]}"; }

finish() {
    for host in "${!containers[@]}"; do
        kill -KILL "$(init_of "$host")" 2>/dev/null || kill "${containers[$host]}" 2>/dev/null || true
        wait "${containers[$host]}" || true
    done
    for host in $hosts; do
        umount -l "$folder/run/$host/system" 2>/dev/null || true
        ip netns delete "$lan-$host" 2>/dev/null || true
    done
    ip netns pids "$lan" 2>/dev/null | xargs -r kill || true
    ip netns delete "$lan" 2>/dev/null || true
}

boot() {
    setsid systemd-nspawn --quiet --directory="$folder/run/$1/system" --boot --register=no --keep-unit \
        --network-namespace-path="/run/netns/$lan-$1" --capability=CAP_NET_ADMIN --bind=/dev/net/tun --hostname="$1" \
        --resolv-conf=off --timezone=off </dev/null >>"$folder/run/$1/log" 2>&1 &
    containers[$1]=$!
}

# on HOST COMMAND: types a command there.
on() {
    nsenter --target "$(init_of "$1")" --mount --uts --ipc --net --pid --root --wd \
        bash -lc "cd /root; $2"
}

await_boot() {
    for _ in $(seq 60); do
        # Prints the state, and fails for a system with a failed unit, which the container may have.
        [[ $(on "$1" "systemctl is-system-running" 2>/dev/null) =~ running|degraded ]] && return
        sleep 1
    done
    echo "error: $1 does not start: see $folder/run/$1/log" >&2
    exit 1
}

package=$(ls daemon/target/dist/meshd_*_$kind.deb 2>/dev/null || true)
if [[ -z $package ]]; then
    mvn -q -B -ntp -DskipTests package
    package=$(ls daemon/target/dist/meshd_*_$kind.deb)
fi
name=$(basename "$package")
# The user has an account with a key on both, as before meshd.
make_system "$system" "$suite" \
    --include=systemd-sysv,dbus,udev,procps,iproute2,sudo,openssh-server,openssh-client,ca-certificates \
    --chrooted-customize-hook='install -d -m 700 ~root/.ssh && cd ~root/.ssh &&
        ssh-keygen -q -t ed25519 -N "" -C user -f id_ed25519 && cp id_ed25519.pub authorized_keys &&
        echo StrictHostKeyChecking accept-new >config'
cp "$package" "$system/root/"
# The containers have no way to the archive.
cp /etc/resolv.conf "$system/etc/resolv.conf"
in_system "$system" apt-get update -q >"$folder/apt.log"
in_system "$system" sh -c "cd /root && apt-get install -y -q --download-only ./$name" >>"$folder/apt.log"
echo 'nameserver 192.168.64.254' >"$system/etc/resolv.conf"

trap finish EXIT
finish
rm -rf "$folder/run"
ip netns add "$lan"
ip -n "$lan" link add lan type bridge
ip -n "$lan" address add 192.168.64.254/24 dev lan
ip -n "$lan" link set lan up
ip netns exec "$lan" dnsmasq --no-resolv --no-hosts --conf-file=/dev/null --pid-file= --interface=lan --bind-interfaces \
    --address=/example.org/192.0.2.7
number=1
for host in $hosts; do
    mkdir -p "$folder/run/$host"/{changes,work,system}
    mount -t overlay overlay "$folder/run/$host/system" \
        -o "lowerdir=$system,upperdir=$folder/run/$host/changes,workdir=$folder/run/$host/work"
    rm -f "$folder/run/$host/system/etc/machine-id"
    echo "$host" >"$folder/run/$host/system/etc/hostname"
    printf '127.0.0.1 localhost\n127.0.1.1 %s\n' "$host" >"$folder/run/$host/system/etc/hosts"
    ip netns add "$lan-$host"
    ip -n "$lan-$host" link add eth0 type veth peer name "$host" netns "$lan"
    ip -n "$lan" link set "$host" master lan up
    ip -n "$lan-$host" link set lo up
    ip -n "$lan-$host" link set eth0 up
    ip -n "$lan-$host" address add "192.168.64.$number/24" dev eth0
    ip -n "$lan-$host" route add default via 192.168.64.254
    number=$((number + 1))
    boot "$host"
done
for host in $hosts; do await_boot "$host"; done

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
done 3< <(grep -E '^(alpha|beta)\$ ' README.md)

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
