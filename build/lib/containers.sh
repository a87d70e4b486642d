# Sourced after system.sh: clean Debian systems that systemd boots as containers, in a network of their own without a way
# out. Its router is 192.168.64.254, in the network namespace $lan. Needs root on an amd64 Debian.
needs_root_on_x86_64
needs systemd-nspawn=systemd-container ip=iproute2 dnsmasq=dnsmasq-base pgrep=procps
folder=$PWD/.build/newcomer
lan=meshd-newcomer
hosts="alpha beta"
# The process id of each host's systemd-nspawn.
declare -A containers=()
# The address of each host that is a virtual machine; see machine.sh.
declare -A machines=()

# make_host_system SUITE [NAME OPTION...]: sets $system. The user has an account with a key on all hosts, as before meshd.
make_host_system() {
    system=$folder/${2:-$1}
    make_system "$system" "$1" "${@:3}" \
        --include=systemd-sysv,dbus,udev,procps,iproute2,sudo,openssh-server,openssh-client,ca-certificates,curl \
        --chrooted-customize-hook='install -d -m 700 ~root/.ssh && cd ~root/.ssh &&
            ssh-keygen -q -t ed25519 -N "" -C user -f id_ed25519 && cp id_ed25519.pub authorized_keys &&
            echo StrictHostKeyChecking accept-new >config'
}

# fetch_dependencies PACKAGE.deb: puts what it needs into apt's cache, because the hosts have no way to Debian's archive.
fetch_dependencies() {
    cp "$1" "$system/root/"
    cp /etc/resolv.conf "$system/etc/resolv.conf"
    in_system "$system" apt-get update -q >"$folder/apt.log"
    in_system "$system" apt-get install -y -q --download-only ~root/"$(basename "$1")" >>"$folder/apt.log"
    rm -f "$system"/var/cache/apt/archives/meshd_*
    echo 'nameserver 192.168.64.254' >"$system/etc/resolv.conf"
}

init_of() { pgrep --oldest --parent "${containers[$1]}"; }

end_hosts() {
    local host
    for host in "${!containers[@]}"; do
        kill -KILL "$(init_of "$host")" 2>/dev/null || kill "${containers[$host]}" 2>/dev/null || true
        wait "${containers[$host]}" 2>/dev/null || true
    done
    containers=() machines=()
    for host in $hosts; do
        umount -l "$folder/run/$host/system" 2>/dev/null || true
        ip netns pids "$lan-$host" 2>/dev/null | xargs -r kill -KILL || true
        ip netns delete "$lan-$host" 2>/dev/null || true
        remove_cgroup /sys/fs/cgroup{,/unified,/systemd}/"$lan-$host"
    done
    ip netns pids "$lan" 2>/dev/null | xargs -r kill || true
    ip netns delete "$lan" 2>/dev/null || true
}

# in_own_cgroup NAME COMMAND...: otherwise the units of all hosts would share their groups, and be stopped together.
in_own_cgroup() {
    local tree
    for tree in /sys/fs/cgroup{,/unified,/systemd}; do
        [[ -e $tree/cgroup.procs ]] || continue
        remove_cgroup "$tree/$1"
        mkdir -p "$tree/$1" && echo $BASHPID >"$tree/$1/cgroup.procs"
    done
    exec "${@:2}"
}

remove_cgroup() { find "$@" -depth -type d -delete 2>/dev/null || true; }

boot() {
    in_own_cgroup "$lan-$1" setsid systemd-nspawn --quiet --directory="$folder/run/$1/system" --boot \
        --register=no --keep-unit --network-namespace-path="/run/netns/$lan-$1" --capability=CAP_NET_ADMIN \
        --bind=/dev/net/tun --hostname="$1" --resolv-conf=off --timezone=off </dev/null >>"$folder/run/$1/log" 2>&1 &
    containers[$1]=$!
}

# on HOST COMMAND: types a command there.
on() {
    if [[ -n ${machines[$1]:-} ]]; then
        on_machine "$@"
        return
    fi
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

# Boots all hosts anew from $system, which stays as it is.
start_hosts() {
    local host number=1
    end_hosts
    rm -rf "$folder/run"
    ip netns add "$lan"
    ip -n "$lan" link add lan type bridge
    ip -n "$lan" address add 192.168.64.254/24 dev lan
    ip -n "$lan" link set lan up
    ip -n "$lan" link set lo up
    ip netns exec "$lan" dnsmasq --no-resolv --no-hosts --conf-file=/dev/null --pid-file= --interface=lan --bind-interfaces \
        --address=/example.org/192.0.2.7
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
}
