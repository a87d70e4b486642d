#!/usr/bin/env bash
# Upgrades an earlier version to a release by `apt upgrade`, in an ssh session through the mesh, beside two transfers: as
# usual, with a broken configuration, and with a session that dies. Needs a clone with its history.
# Usage: build/release/upgrade.sh RELEASE [machine]; with "machine", beta is a virtual machine in place of a container.
# CASES in the environment selects from: usual broken killed. FROM names the earlier commit; the default is 0.2.0.
set -euo pipefail
. "$(dirname "$0")/steps.sh"
from=${FROM:-3826871c}
version=$(git show "$from:pom.xml" | sed -n 's|^  <version>\(.*\)</version>|\1|p')
package=meshd_${version}_amd64.deb
old=$folder/$from/$package
is_machine=${2:-}
# In emulation, the cache would take a quarter of an hour.
quick=${is_machine:+MESHD_NO_CACHE=1}
upgrade="$quick DEBIAN_FRONTEND=noninteractive apt-get upgrade -y"

build_old() (
    mkdir -p "$work/old" "${old%/*}"
    git archive "$from" | tar -x -C "$work/old" --exclude='*/src/test'
    cd "$work/old"
    maven -Punchecked,run -DskipTests package
    cp "daemon/target/dist/$package" "$old"
)

pid() { on beta "systemctl show -P MainPID meshd"; }
is_new() {
    local state
    state=$(on beta "dpkg-query -W -f '\${Status} \${Version}' meshd")
    echo "$state"
    [[ $state == *'ok installed 0'*+* ]]
}
runs_new() { on alpha "meshd status --json" | python3 -c 'import json, sys; assert not json.load(sys.stdin)["overview"]["older"]'; }

back_to_old() {
    step "beta installs $version" on beta "MESHD_NO_CACHE=1 apt-get install -y --allow-downgrades ./$package"
}

# A numbered line each 50 ms, in both directions. The receivers note when each arrives.
begin_transfers() {
    # In emulation, a process for each pause and a system call for each byte would starve the daemon.
    local send='exec 3<> <(:); for ((i = 1; ; i++)); do
        [ ! -e stop ] || break; printf "%d %01000d\n" $i 0; read -t 0.05 -u 3; done; echo end'
    local take='stdbuf -oL cut -d " " -f 1 | while read -r number; do echo $number $EPOCHREALTIME; done >taken'
    on alpha "rm -f stop taken"
    on beta "rm -f stop taken"
    soon "alpha reaches beta" 120 on alpha "ssh -o ConnectTimeout=5 beta.mesh true"
    soon "and names it as older" 60 on alpha "meshd status | grep 'older version *beta'"
    # In emulation, a daemon answers so late in its first minute that it counts as down now and then.
    on alpha "($send) | ssh -o ConnectionAttempts=120 beta.mesh $(printf %q "$take")" &
    transfers=($!)
    on alpha "ssh -n -o ConnectionAttempts=120 beta.mesh $(printf %q "$send") | ($take)" &
    transfers+=($!)
    soon "both transfers run" 180 transfers_run
}

transfers_run() {
    local host
    for host in alpha beta; do
        on "$host" 'find taken -newermt "2 seconds ago" | xargs -r sed -n 200p | grep .' || return
    done
}

end_transfers() {
    local host job
    on alpha "touch stop"
    on beta "touch stop"
    for job in "${transfers[@]}"; do
        wait "$job" || fails "a transfer has ended"
    done
    for host in alpha beta; do
        step "the transfer to $host is whole" awk '$1 != NR && $1 != "end" { exit 1 } NR > 1 && $2 - last > gap { gap = $2 - last }
            { last = $2; final = $1 } END { printf "%.1f", gap; exit final != "end" }' <(on $host "cat taken")
        echo "its longest gap: $output s"
    done
}

# holds_back WHAT PATTERN ACCIDENT
holds_back() {
    # Each would take minutes in emulation.
    [[ -z $is_machine ]] || return 0
    step "with $1" on beta "$3 && MESHD_NO_CACHE=1 dpkg-reconfigure meshd"
    [[ $output == *"$2"* && $output == *'the earlier version runs on'* ]] || fails "the package does not say why: $output"
    step "the old daemon still runs" test "$(pid)" = "$before"
}

case_usual() {
    step "apt upgrade ends in its session" on alpha "ssh -tt beta.mesh '$upgrade' </dev/null"
    [[ $output != *'runs on'* ]] || fails "the package has not restarted the service: $output"
    step "beta has the release" is_new
    soon "and runs it" 60 runs_new
}

case_broken() {
    before=$(pid)
    on beta "touch /etc/meshd/meshd.toml; cp /etc/meshd/meshd.toml good.toml; echo nonsense >>/etc/meshd/meshd.toml"
    step "apt upgrade ends in its session" on alpha "ssh -tt beta.mesh '$upgrade' </dev/null"
    step "and says what is wrong" grep -qz 'meshd.toml.*the earlier version runs on' <<<"$output"
    step "the old daemon runs on" test "$(pid)" = "$before"
    holds_back "a valid setting that was never applied" node.listen_port \
        "grep -v '^listen_port' good.toml | sed 's/^\[node\]/&\nlisten_port = 51820/' >/etc/meshd/meshd.toml"
    holds_back "a setting that only the new version knows" 'unknown key' \
        "sed '/^\[nat\]/d' good.toml | cat - <(printf '[nat]\ndht = \"never\"\n') >/etc/meshd/meshd.toml"
    on beta "cp good.toml /etc/meshd/meshd.toml"
    holds_back "a broken further network" office/meshd.toml \
        "mkdir -p /etc/meshd/networks/office && echo nonsense >/etc/meshd/networks/office/meshd.toml"
    holds_back "a daemon that does not answer" 'has not said whether' "rm -r /etc/meshd/networks && mkdir /run/meshd/away &&
        mv /run/meshd/*.sock /run/meshd/away"
    holds_back "a missing key" 'key of this host is gone' "mv /run/meshd/away/* /run/meshd && mv /var/lib/meshd/identity ."
    holds_back "another key" 'settings that it has not tried' "meshd identity init"
    holds_back "an untried change of the unit" own.conf \
        "mv identity /var/lib/meshd && install -Dm 644 /dev/null /etc/systemd/system/meshd.service.d/own.conf"
    step "it lets the owner mend that" on alpha "ssh -n beta.mesh 'cp good.toml /etc/meshd/meshd.toml && systemctl restart meshd'"
    soon "beta runs the release" 60 runs_new
}

case_killed() {
    on alpha "exec ssh -tt -o SetEnv=DOOMED=1 beta.mesh '$upgrade' </dev/null" >"$work/session" 2>&1 &
    for _ in $(seq 3000); do
        ! grep -q 'Unpacking meshd' "$work/session" || break
        sleep 0.1
    done
    step "the session dies while dpkg unpacks" on alpha "pkill -KILL -f '^ssh .*DOOMED'"
    step "before it was done" test -z "$(grep 'Setting up meshd' "$work/session" || true)"
    soon "beta has the release" 900 is_new
    soon "and runs it" 300 runs_new
}

[[ -e $old ]] || with_progress "building $version" build_old
if [[ -n $is_machine ]]; then
    hosts=alpha
    make_machine_system bookworm amd64
    fetch_dependencies "$old"
    machine=$system
fi
make_host_system bookworm
fetch_dependencies "$old"
start_hosts
serve
if [[ -n $is_machine ]]; then
    start_machine beta "$machine" amd64
    # The second compiler would keep an emulated core busy for as long as the test runs.
    on beta "printf '[Service]\nEnvironment=JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1\n' |
        install -Dm 644 /dev/stdin /etc/systemd/system/meshd.service.d/emulation.conf"
fi
trap '(($? == 0)) || on alpha "journalctl --no-pager -n 30 -u meshd" || true; end_release_test' EXIT
step "alpha installs the release" on alpha "$install MESHD_NO_CACHE=1 sh"
back_to_old
step "beta adds the repository" on beta "curl -fsSL $url/key.asc >/etc/apt/keyrings/meshd.asc &&
    echo 'deb [signed-by=/etc/apt/keyrings/meshd.asc] $url/apt stable main' >/etc/apt/sources.list &&
    rm -f /etc/apt/sources.list.d/* && apt-get update --no-list-cleanup && systemctl enable --now meshd"
step "alpha invites" on alpha "meshd invite"
soon "beta joins" 200 on beta "meshd join $(grep -o 'meshd://[^ ]*' <<<"$output" | head -n 1)"

for case in ${CASES:-usual broken killed}; do
    echo "== $case"
    ! is_new >/dev/null || back_to_old
    begin_transfers
    "case_$case"
    end_transfers
done
echo passed
