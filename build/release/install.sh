#!/usr/bin/env bash
# Installs a release by install.sh on clean Debian systems without Java, and removes it.
# Usage: build/release/install.sh RELEASE [SUITE...]; default: bookworm trixie
set -euo pipefail
. "$(dirname "$0")/steps.sh"
suites=("${@:2}")
(($# > 1)) || suites=(bookworm trixie)
# What an installation may change in the network, without counters and lifetimes.
network='ip -br link; ip rule; ip -6 rule; ip route show table all; cat /etc/hosts'

from_nothing_to_a_ping() {
    local begun=$SECONDS
    step "alpha installs" on alpha "$install sh"
    step "and invites" on alpha "sudo meshd invite"
    step "beta installs and joins" on beta "$install MESHD_JOIN=$(grep -o 'meshd://[^ ]*' <<<"$output" | head -n 1) sh"
    step "and pings" on beta "sudo meshd ping -c 1 alpha"
    echo "both hosts, one after the other: $((SECONDS - begun)) s"
    soon "ssh works" 20 on alpha "ssh beta.mesh true"
    step "names of files keep their umlauts" on beta "meshd identity init --home /root/küche && test -d /root/küche"
    soon "the start-up cache follows" 600 on beta "ls /usr/lib/meshd/cache/*/{meshd,command}.aot"
    step "a second run changes nothing" on beta "$install sh && meshd ping -c 1 alpha"
    rm -r "$work/served/apt"
    refused "nor does one without the repository" 'nothing has changed' on beta "$install sh"
    step "which keeps the source" on beta "test -s /etc/apt/sources.list.d/meshd.list"
    restore
}

changed_files() {
    spoil "$work"/served/apt/dists/stable/main/binary-amd64/Packages
    refused "a changed index is refused" 'Hash Sum mismatch' on alpha "$install sh"
    restore
    sed -i 's/^Label: meshd/Label: mashd/' "$work/served/apt/dists/stable/InRelease"
    refused "so is a changed release file" 'refuses its signature' on alpha "$install sh"
    step "which leaves no source" on alpha "! test -e /etc/apt/sources.list.d/meshd.list"
    restore
    spoil "$work"/served/apt/pool/meshd_*_amd64.deb
    refused "and a changed package" 'Hash Sum mismatch' on alpha "$install sh"
    spoil "$work"/served/archives/meshd-*-linux-x86_64.tar.gz
    refused "and a changed archive" 'not the one that was signed' as_user "curl -fsSL $url/install.sh | sh"
    (cd "$work/served/archives" && sha256sum meshd-* >SHA256SUMS)
    refused "also with its checksum" 'not the one that was signed' as_user "curl -fsSL $url/install.sh | sh"
    refused "a missing invitation is named" /run/missing on alpha "$install MESHD_JOIN=/run/missing sh"
    on alpha "ln -s /bin/true /usr/local/bin/meshd"
    refused "so is the command of an archive" 'would hide the package' on alpha "$install sh"
    on alpha "rm /usr/local/bin/meshd"
    step "nothing was installed" on alpha "! test -e /usr/lib/meshd && ! test -e ~user/.local/lib/meshd"
    restore
}

down_and_up() {
    local is_service='systemctl is-active meshd && [ "$(ps -o user= "$(</run/meshd/meshd.pid)")" = meshd ]' start
    step "after down, up --detach starts the service" on beta \
        "meshd down && meshd up --detach | grep '^meshd is ready: beta on mesh0' && $is_service"
    soon "which answers" 60 on alpha "meshd ping -c 1 beta"
    refused "a second start fails" 'already running' on beta "meshd up --detach"
    on beta "meshd down >/dev/null"
    for start in 'meshd up --no-tun' 'export MESHD_HOME=/root/other; meshd up' 'MESHD_JOIN=/root/used meshd up' \
        'systemctl mask meshd; meshd up'; do
        step "the service stays off with: $start" on beta "$start --detach && ! systemctl is-active meshd && meshd down"
    done
    step "an additional network starts it too" on beta "systemctl unmask meshd && install -Dm 644 /dev/stdin \
        /etc/meshd/networks/office/meshd.toml <<<'node.network_id = \"office\"' &&
        meshd up --network office && $is_service"
    on beta "meshd down >/dev/null && rm -r /etc/meshd/networks && systemctl start meshd"
}

purge_and_restore() {
    local restore
    step "the only administrator is purged" on alpha "apt-get purge -y meshd && ! test -e /var/lib/meshd"
    restore=$(grep -o 'sudo meshd restore [[:graph:]]*' <<<"$output")
    step "installs again" on alpha "$install MESHD_NO_CACHE=1 sh"
    step "and types the command of the purge" on alpha "$restore"
    soon "beta reaches it" 90 on beta "ssh -o ConnectTimeout=5 alpha.mesh systemctl is-active meshd"
}

as_user() { on alpha "id user >/dev/null 2>&1 || useradd -m user; runuser --login user --command '$1'"; }

for suite in "${suites[@]}"; do
    echo "== $suite"
    make_host_system "$suite"
    fetch_dependencies "$release"/apt/pool/meshd_*_amd64.deb
    start_hosts
    serve
    step "there is no Java" on alpha '! command -v java && ! test -e /usr/lib/jvm'
    before=$(on beta "$network")
    changed_files
    from_nothing_to_a_ping
    down_and_up
    purge_and_restore

    step "alpha invites a user without root" on alpha "meshd invite --name user"
    step "who installs and joins" as_user \
        "curl -fsSL $url/install.sh | MESHD_NO_CACHE=1 MESHD_JOIN=$(grep -o 'meshd://[^ ]*' <<<"$output" | head -n 1) sh"
    step "and pings" as_user ".local/bin/meshd ping -c 1 beta"

    on alpha "cd ~user/.local && mv lib old && mkdir lib && mount -t tmpfs -o size=\$((\$(du -sm old | cut -f1) + 60))m none lib &&
        cp -a old/. lib"
    refused "a full disk ends the user's upgrade" 'nothing has changed' as_user "curl -fsSL $url/install.sh | sh"
    step "and the program still works" as_user ".local/bin/meshd version"

    step "beta restarts on a read-only disk" on beta "mount -o bind,ro /var/lib/meshd{,} && systemctl restart meshd"
    soon "and answers" 60 on alpha "ssh -o ConnectTimeout=5 beta.mesh true"
    on beta "systemctl stop meshd && umount /var/lib/meshd && systemctl start meshd"

    step "beta trusts the root of the mesh" on beta "meshd cert beta && meshd cert --trust --system --yes"
    step "beta's daemon is killed" on beta 'kill -KILL $(systemctl show -P MainPID meshd); systemctl stop meshd'
    step "beta removes meshd" on beta "apt-get remove -y meshd"
    step "which leaves no rule, route or name" diff <(echo "$before") <(on beta "$network")
    step "no table and no process" on beta "! nft list tables | grep meshd && ! pgrep -f 'io[.]meshd'"
    step "and no root" on beta "! ls /etc/ssl/certs /usr/local/share/ca-certificates | grep meshd"
    step "and keeps the key" on beta "test -s /var/lib/meshd/identity"
    step "a new installation does not wait for the cache" on beta "apt-get install -y meshd && ! ls /usr/lib/meshd/cache/*/java"
    step "and says that the service is off" grep 'service is not running' <<<"$output"
    step "a purge moves the files away" on beta "apt-get purge -y meshd && ! ls -d /var/lib/meshd && ! ls -A /etc/meshd"
done
echo passed
