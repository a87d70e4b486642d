#!/usr/bin/env bash
# Runs in the machine of build/vm.sh: alpha and beta with the kernel's WireGuard as data path, gamma without, and delta with
# stock WireGuard. Prints what it saw, a word and its value a line; KernelPathIT judges that.
# Usage: build/vm/kernel-path.sh HOMES, a folder with the homes of the three, which trust each other.
set -u
cd "$(dirname "$0")/../.." || exit
. build/vm/hosts.sh
cp -a "$1" "$homes"

busy_ticks() { awk '$1 == "cpu" { print $2 + $4 + $8; exit }' /proc/stat; }
is_calm() { # less than a third of both cores for a second
    local before
    before=$(busy_ticks)
    sleep 1
    (($(busy_ticks) - before < 70))
}
ping_for() { # SECONDS: from alpha to beta, ten a second
    in_host alpha ping -n -D -i 0.1 -W 1 -w "$1" "$beta" >"$homes/pings"
    date +%s.%N >"$homes/end"
}
longest_gap() { # milliseconds without an answer, until the end of the last ping_for
    awk -F'[][]' -v end="$(cat "$homes/end")" '/bytes from/ { if (last && $2 - last > most) most = $2 - last; last = $2 }
        END { if (end - last > most) most = end - last; printf "%d", most * 1000 }' "$homes/pings"
}
drop_port() { # PORT: beta's kernel hears and says nothing there
    in_host beta nft "add table inet cut; add chain inet cut in { type filter hook input priority 0; };
        add rule inet cut in udp dport $1 drop"
}
settings() { # address, MTU and port of the interface of alpha's kernel
    printf '%s %s port %s' "$(ip -n alpha -4 -o addr show dev mesh0k | awk '{ print $4 }')" \
        "$(ip -n alpha -o link show mesh0k | grep -o 'mtu [0-9]*')" "$(in_host alpha wg show mesh0k listen-port)"
}
isolate() { # on|off: whether alpha and beta reach each other only by gamma
    bridge link set dev alpha isolated "$1"
    bridge link set dev beta isolated "$1"
}

host alpha 198.18.0.1
host beta 198.18.0.2
host gamma 198.18.0.3
host delta 198.18.0.4
up alpha --kernel
up beta --kernel
up gamma
all_ready alpha beta gamma
beta=$(address beta)
gamma=$(address gamma)
alpha=$(address alpha)

ip -n delta link add wg0 type wireguard
in_host delta wg set wg0 private-key "$homes/delta.key" listen-port 51820 peer "$(cat "$homes/alpha.pub")" \
    allowed-ips 10.99.0.0/16 endpoint 198.18.0.1:51821 persistent-keepalive 5
ip -n delta addr add 10.99.200.4/16 dev wg0
ip -n delta link set wg0 up

await 40 goes_by alpha "$beta" mesh0k && await 40 goes_by beta "$alpha" mesh0k && tell "by-kernel beta"
await 30 goes_by alpha 10.99.200.4 mesh0k && tell "by-kernel delta"
goes_by alpha "$gamma" mesh0 && tell "by-daemon gamma"
for pair in "alpha $beta" "alpha $gamma" "beta $gamma" "gamma $beta" "alpha 10.99.200.4" "delta $alpha"; do
    # shellcheck disable=SC2086
    await 20 answers $pair && tell "answers ${pair% *}"
done
in_host alpha ./meshd --home "$homes/alpha" peers --json | tr -d ' \n'
echo

# Nobody has sent anything for a while, and the kernel still has the peer.
sleep 5
goes_by alpha "$beta" mesh0k && tell "stays-by kernel"

await 60 is_calm && tell "calm-after $SECONDS"
both_by_kernel() { goes_by alpha "$beta" mesh0k && goes_by beta "$alpha" mesh0k; }
await 30 both_by_kernel

# A reload gives alpha another address and MTU, and the port that its kernel has.
sed -i '1s|^|prefix="10.42.1.1/32",|' "$homes/beta/authorized_keys/alpha.pub"
sed -i 's/^\[node\]$/&\nlisten_port = 51822/' "$homes/alpha/meshd.toml"
printf '[tun]\naddresses = ["10.42.1.1/32"]\nmtu = 1400\n' >>"$homes/alpha/meshd.toml"
in_host alpha ./meshd --home "$homes/alpha" reload
alpha=$(address alpha)
tell "kernel-has $(settings)"
ping_for 10
tell "lost-reloaded $(awk '/packets transmitted/ { print $1 - $4 }' "$homes/pings")"
await 20 both_by_kernel && tell "reloaded-by kernel"

# One port lower, the kernel follows when the daemon has closed that port, and nobody is warned meanwhile.
sed -i 's/^listen_port = 51822$/listen_port = 51821/' "$homes/alpha/meshd.toml"
in_host alpha ./meshd --home "$homes/alpha" reload
listens_at() { [[ $(in_host alpha wg show mesh0k listen-port) == "$1" ]]; }
! grep -q 'stays at UDP port' "$homes/alpha/log" && await 15 listens_at 51822 && tell "followed-to 51822"
await 20 both_by_kernel

# Another program removes the interface.
ip -n alpha link del mesh0k
await 30 both_by_kernel && tell "created-again $(settings)"

# Packets that nobody answers stay there too, though in emulation the daemons may be late for it.
in_host beta sysctl -qw net.ipv4.icmp_echo_ignore_all=1
ping_for 8 &
sleep 4
left=0
for _ in {1..15}; do
    goes_by alpha "$beta" mesh0k || left=$((left + 1))
    sleep 0.2
done
tell "one-way-left $left"
wait $!
in_host beta sysctl -qw net.ipv4.icmp_echo_ignore_all=0

# Only the kernel's port stops answering.
ping_for 6 &
sleep 2
drop_port 51822
await 4 goes_by alpha "$beta" mesh0 && tell "port-cut-to daemon"
wait $!
tell "gap-port-cut $(longest_gap)"
in_host beta nft delete table inet cut
await 20 both_by_kernel && tell "port-back-to kernel"

# The direct path is cut; gamma relays. In emulation, code that runs for the first time takes long: so everything twice.
for round in first second; do
    ping_for 8 &
    sleep 2
    isolate on
    await 5 goes_by alpha "$beta" mesh0 && tell "cut-to daemon"
    wait $!
    tell "gap-cut-$round $(longest_gap)"
    # After each of several failures, the daemon carries the packets for twice as long (KernelCarriers).
    ping_for 30 &
    isolate off
    await 28 both_by_kernel && tell "restored-to kernel"
    wait $!
    tell "gap-restored-$round $(longest_gap)"
done
tail -n 40 "$homes"/{alpha,beta}/log

key=$(cat "$homes/beta.pub")
knows_beta() { in_host alpha wg show mesh0k peers | grep -qF "$key"; }
knows_beta && tell "kernel-knows beta"
rm "$homes/alpha/authorized_keys/beta.pub"
begun=$(date +%s%N)
forgot_beta() { ! knows_beta; }
await 10 forgot_beta && tell "untrusted-after $((($(date +%s%N) - begun) / 1000000))"

pkill -9 -F "$homes/alpha/run/meshd.pid"
sleep 1
up alpha
await 60 is_ready alpha
tell "left-after-kill $(ip -n alpha -o link | grep -c mesh0k)"
kill "$(cat "$homes/alpha/run/meshd.pid")" "$(cat "$homes/beta/run/meshd.pid")"
gone() { ! ip -n "$1" -o link | grep -q mesh0; }
await 20 gone alpha && await 20 gone beta && tell "left-after-end nothing"
tell "took $SECONDS"
