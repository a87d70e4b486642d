#!/bin/bash
# What hosts do to the package, step by step. In the machine it continues after the reboot. The first failure ends it.
# Run by build/boot.sh, in a container and in a virtual machine.
set -uo pipefail
export MESHD_NO_CACHE=1 LC_ALL=C.UTF-8

say() { echo "story: $*"; }

# fails WHAT...: ends the story with what there is to see.
fails() {
    say "FAILED: $*"
    systemctl --no-pager --full status meshd | head -20
    journalctl --no-pager -u meshd -n 60
    systemctl poweroff --force
    sleep infinity
}

# step WHAT COMMAND...: a command that must succeed.
step() {
    local what=$1 output
    shift
    output=$("$@" 2>&1) || fails "$what: $output"
    say "$((SECONDS)) s: $what"
}

# soon WHAT SECONDS COMMAND...: something that must become so.
soon() {
    local what=$1 limit=$((SECONDS + $2))
    shift 2
    until "$@" >/dev/null 2>&1; do
        [ "$SECONDS" -lt "$limit" ] || fails "$what"
        sleep 1
    done
    say "$((SECONDS)) s: $what"
}

main_pid() { systemctl show -P MainPID meshd; }
is_running() { [ "$(systemctl is-active meshd)" = active ] && [ -S /run/meshd/meshd.sock ]; }
# Between two processes there is none, which is called 0.
is_another() {
    local present
    present=$(main_pid)
    is_running && [ "$present" -gt 0 ] && [ "$present" -ne "$1" ]
}
has_no_daemon() { ! readlink /proc/[0-9]*/exe | grep -q meshd; }
is_link_gone() { [ -z "$(find /etc/systemd/system -name 'meshd.service')" ]; }
no_names() { ! grep meshd /etc/hosts; }
key() { sha256sum /var/lib/meshd/identity; }
install() { dpkg -i /story/meshd.deb; }
closed() { systemctl show -P "$1" meshd-closed; }
was_closed_before_network() {
    [ "$(closed ConditionResult)" = yes ] && [ "$(closed ExecMainStatus)" = 0 ] &&
        [ "$(closed ExecMainExitTimestampMonotonic)" -le \
            "$(systemctl show -P ActiveEnterTimestampMonotonic network-pre.target)" ]
}
is_open() { ! ip link show meshd-closed && ! ip rule | grep 31790 && ! nft list tables | grep meshd_dns; }

# An exit node that is away at the next boot, and a network that begins as soon as it may.
use_exit() {
    local watch=/etc/systemd/system/uplink.service
    mkdir -m 700 /story/gate
    step "has another host's key" meshd identity init --home /story/gate
    step "uses an exit node" meshd trust "$(meshd export --home /story/gate)" --name gate --prefix 0.0.0.0/0 \
        --prefix ::/0 --seed 192.0.2.1:51821
    soon "which closes the internet" 60 test -e /var/lib/meshd/exit_node
    printf '%s\n' '[Unit]' 'DefaultDependencies=no' 'After=network-pre.target' 'Before=network.target' \
        '[Service]' 'ExecStart=/bin/bash /story/uplink.sh' '[Install]' 'WantedBy=sysinit.target' >$watch
    systemctl enable uplink
}

# Counts packets of the host's programs that leave; those of the daemon have a mark.
sent() { nft -j list counter inet watch sent | sed 's/.*"packets": \([0-9]*\).*/\1/'; }
has_sent_nothing() { [ "$(wc -l </run/tried)" -gt 20 ] && [ "$(sent)" = 0 ]; }
has_sent() { [ "$(sent)" -gt 0 ]; }

# typed CHECK FILE: what `doctor` printed for it there, typed as it stands.
typed() {
    local line
    line=$(sed -n "/^[0-9]* *[A-Z]* *$1 /{n;s/^ *do: //;T;p}" "$2")
    [ -n "$line" ] || fails "no advice for $1: $(cat "$2")"
    step "advice for $1: $line" bash -ec "$line"
}

connect_to_port_9() { exec 9<>/dev/tcp/127.0.0.1/9; }

# Faults of a whole machine, which no network namespace can have.
follow_advice() {
    systemctl stop meshd
    modprobe nf_conntrack
    nft 'table ip t { chain c { type filter hook output priority 0; ct state new accept; }; }'
    # A full table drops all entries but those of established connections.
    perl -MIO::Socket::INET -e '$server = IO::Socket::INET->new(LocalAddr => "127.0.0.1:9", Listen => 1); sleep' &
    local server=$!
    soon "has a connection" 30 connect_to_port_9
    sysctl -qw net.netfilter.nf_conntrack_max=1 net.core.rmem_max=212992 net.core.wmem_max=212992
    local now
    now=$(date +%s)
    date -s 2025-01-01 >/dev/null
    meshd doctor >/story/root
    date -s "@$now" >/dev/null
    exec 9>&-
    kill "$server"
    # Without CAP_NET_ADMIN, a relay has no right to larger buffers.
    printf '[tun]\nenabled = false\n' >/story/relay.toml
    setpriv --bounding-set -net_admin --inh-caps -net_admin meshd doctor -c /story/relay.toml >/story/relay

    typed clock /story/root
    soon "has the clock set" 60 systemctl is-active systemd-timesyncd
    typed connection-table /story/root
    step "has room for twice as many" test "$(sysctl -n net.netfilter.nf_conntrack_max)" -eq 2
    typed socket-buffers /story/relay
    step "has larger buffers" test "$(sysctl -n net.core.rmem_max)" -eq 8388608
    step "keeps that at boot" /usr/lib/systemd/systemd-sysctl --strict
    typed daemon /story/root
    step "runs again" is_running
}

# Advice for a host whose network is NetworkManager's and whose firewall is Docker's.
share_host() {
    step "has others beside it" systemctl start NetworkManager docker
    step "gets a network" nmcli connection add type dummy ifname lan0 con-name lan0 ipv4.method manual \
        ipv4.addresses 192.168.7.2/24
    printf '[node]\nprefixes = ["192.168.7.0/24"]\n' >/etc/meshd/meshd.toml
    step "shares that" systemctl restart meshd
    meshd doctor >/story/shared
    typed forward-filter /story/shared
    meshd doctor >/story/shared
    step "which is enough" grep -q 'PASS  forward-filter' /story/shared
    step "as NetworkManager sees it" nmcli --terse --fields GENERAL.STATE device show mesh0
    rm /etc/meshd/meshd.toml
    step "is alone again" systemctl stop docker.socket docker NetworkManager
    step "shares nothing" systemctl restart meshd
    soon "runs on" 60 is_running
}

# Joins a mesh with another network_id, for which the daemon must restart. It stays in its service. `meshd join` gives up
# after 20 s, which is not enough in emulation.
in_container() {
    local old
    step "installs" install
    step "is a service" systemctl enable --now meshd
    mkdir -m 700 /story/alpha
    printf '%s\n' '[node]' 'name = "alpha"' 'network_id = "office"' 'listen_port = 51900' '[tun]' 'enabled = false' \
        '[nat]' 'port_mapping = false' 'lan_discovery = false' >/story/alpha/meshd.toml
    step "runs an inviter beside the service" meshd up --detach --home /story/alpha
    step "is invited" meshd invite --home /story/alpha --endpoint 127.0.0.1:51900 --out /story/token
    old=$(main_pid)
    step "joins another network" meshd join /story/token
    step "has restarted as a service" is_another "$old"
    step "runs as the user meshd" test "$(ps -o user= -p "$(main_pid)")" = meshd
    step "finds names of the mesh" getent hosts alpha.mesh
    step "stops" systemctl stop meshd
    soon "leaves no names" 10 no_names
    step "needs the inviter no more" meshd down --home /story/alpha
    say "passed"
    systemctl poweroff
}

first_boot() {
    step "installs" install
    step "starts nothing" has_no_daemon
    step "runs by hand, as on a host without systemd" meshd up --detach --seed 127.0.0.1:9
    by_hand=$(cat /run/meshd/meshd.pid)
    step "is a service from now on" systemctl enable --now meshd
    step "which took over" is_another "$by_hand"
    [ ! -e "/proc/$by_hand" ] || fails "two daemons"
    soon "answers" 60 meshd status
    key >/story/key

    old=$(main_pid)
    kill -9 "$old"
    soon "is back after kill -9" 300 is_another "$old"

    old=$(main_pid)
    kill -SEGV "$old"
    soon "is back after a crash of Java" 300 is_another "$old"
    step "whose report is kept" test -s /var/lib/meshd/meshd-crash.log

    old=$(main_pid)
    kill -STOP "$old"
    soon "is begun anew when it hangs" 400 is_another "$old"

    use_exit
    touch /story/rebooted
    say "reboots"
    systemctl reboot
}

second_boot() {
    soon "starts at boot" 300 is_running
    step "with the same key" test "$(key)" = "$(cat /story/key)"
    step "closed the internet before the network" was_closed_before_network
    step "has sent nothing beside its exit node" has_sent_nothing
    step "does without it" meshd untrust gate
    soon "and sends again" 60 has_sent
    soon "as before" 60 is_open
    systemctl disable --now uplink
    ip link delete uplink
    step "has nothing to close" systemctl start meshd-closed
    step "and closes nothing" is_open
    follow_advice
    share_host

    old=$(main_pid)
    step "is upgraded" install
    soon "runs on with the new version" 300 is_another "$old"

    step "is removed" dpkg -r meshd
    step "leaves no process" has_no_daemon
    step "leaves no link" is_link_gone
    step "leaves the key" test "$(key)" = "$(cat /story/key)"

    step "is installed again" install
    step "does not start by itself" has_no_daemon
    step "runs by hand again" meshd up --detach --seed 127.0.0.1:9
    by_hand=$(cat /run/meshd/meshd.pid)
    echo 'nonsense' >/etc/meshd/meshd.toml
    systemctl start meshd && fails "a service with a configuration that is none"
    step "a service that cannot start leaves the daemon alone" kill -0 "$by_hand"
    step "which can still be reached" meshd down
    rm /etc/meshd/meshd.toml
    soon "and the service takes its place by itself" 300 is_running

    step "is purged" dpkg -P meshd
    step "leaves no process" has_no_daemon
    step "leaves no link" is_link_gone
    step "leaves no key" test ! -e /var/lib/meshd
    say "passed"
    systemctl poweroff
}

if systemd-detect-virt --quiet --container; then
    in_container
elif [ -e /story/rebooted ]; then
    second_boot
else
    first_boot
fi
