#!/usr/bin/env bash
# Time and memory that many trusted keys take, in trust files and in the configuration, for
# docs/developers/benchmarks.md: one daemon in a network namespace, which none of the peers answers. Needs root.
# Usage: build/bench-keys.sh [COUNT]...
set -euo pipefail
cd "$(dirname "$0")/.."
. build/lib/needs.sh
needs ip=iproute2 ssh-keygen=openssh-client time=time
[ $# -gt 0 ] || set -- 10 100 1000 8000
meshd=$PWD/meshd
work=$(mktemp -d)
ns=mdkeys

cleanup() {
    ip netns pids $ns 2>/dev/null | xargs -r kill -9 2>/dev/null || true
    ip netns delete $ns 2>/dev/null || true
    rm -rf "$work"
}
trap cleanup EXIT
ip netns add $ns
ip -n $ns link set lo up

# run COMMAND...: seconds and MB of one meshd command.
run() {
    ip netns exec $ns "$(type -P time)" -o "$work/took" -f '%e %M' "$meshd" --home "$work/home" "$@" >"$work/out" 2>&1 \
        || { cat "$work/out" >&2; exit 1; }
    awk '{printf "%.2f s, %d MB", $1, $2 / 1024}' "$work/took"
}

# The peer owns a network, so its route shows when the daemon has taken the change.
change() {
    local begun=$EPOCHREALTIME
    echo "prefix=\"198.51.100.0/24\" $(tail -n 1 "$work/keys")" >"$work/home/authorized_keys/new.pub"
    until ip -n $ns route show proto 161 | grep -q 198.51.100; do
        sleep 0.01
    done
    awk -v a="$begun" -v b="$EPOCHREALTIME" 'BEGIN {printf "%.2f s", b - a}'
}

most=$(printf '%s\n' "$@" | sort -n | tail -n 1)
for ((i = 0; i <= most; i++)); do
    ssh-keygen -q -t ed25519 -N '' -C '' -f "$work/key" </dev/null
    cut -d ' ' -f 1,2 "$work/key.pub"
    rm "$work/key" "$work/key.pub"
done >"$work/keys"

"$meshd" version >/dev/null
echo "| keys | where | trust list | config validate | up | status | snapshot --json | a change of trust |"
echo "|---|---|---|---|---|---|---|---|"
for count in "$@"; do
    for place in files configuration; do
        rm -rf "$work/home"
        mkdir -p "$work/home/authorized_keys"
        run identity init >/dev/null
        split -l 1 -a 5 -d --additional-suffix=.pub <(head -n "$count" "$work/keys") "$work/home/authorized_keys/peer-"
        if [ $place = configuration ]; then
            run trust list --json >/dev/null
            sed -n 's/^ *"peer_id" : "\(.*\)",/[[allowed_peers]]\npeer_id = "\1"/p' "$work/out" >"$work/home/meshd.toml"
            rm "$work"/home/authorized_keys/*
        fi
        row="| $count | $place"
        for command in 'trust list' 'config validate' 'up --detach' 'status' 'snapshot --json'; do
            # shellcheck disable=SC2086
            took=$(run $command)
            if [ "$command" = 'up --detach' ]; then
                took="${took%,*}, $(awk '/VmHWM/ {print int($2 / 1024)}' "/proc/$(cat "$work/home/run/meshd.pid")/status") MB"
            fi
            row+=" | $took"
        done
        echo "$row | $(change) |"
        run down >/dev/null
    done
done
