#!/usr/bin/env bash
# Installs a release by install.sh in an emulated ARM64 machine without Java, which joins a host on x86-64.
# Usage: build/release/arm64.sh RELEASE [SUITE...]; default: bookworm trixie
# With "all" as SUITE, Debian 13 installs the checkout's package for all architectures instead, with Debian's Java.
set -euo pipefail
. "$(dirname "$0")/steps.sh"
suites=("${@:2}")
(($# > 1)) || suites=(bookworm trixie)
hosts=alpha

for suite in "${suites[@]}"; do
    echo "== $suite"
    make_machine_system "${suite/all/trixie}" arm64
    if [[ $suite == all ]]; then
        build_packages
        fetch_dependencies daemon/target/dist/meshd_*_all.deb
    else
        fetch_dependencies "$release"/apt/pool/meshd_*_arm64.deb
    fi
    machine=$system
    make_host_system bookworm
    fetch_dependencies "$release"/apt/pool/meshd_*_amd64.deb
    start_hosts
    serve
    start_machine pi "$machine" arm64
    step "pi is an ARM64 machine without Java" on pi '[ "$(uname -m)" = aarch64 ] && ! test -e /usr/lib/jvm'
    step "alpha installs" on alpha "$install MESHD_NO_CACHE=1 sh"
    step "and invites" on alpha "sudo meshd invite"
    token=$(grep -o 'meshd://[^ ]*' <<<"$output" | head -n 1)
    # In emulation, the cache would take a quarter of an hour.
    if [[ $suite == all ]]; then
        step "pi installs" on pi "MESHD_NO_CACHE=1 apt-get install -y ./meshd_*_all.deb && systemctl enable --now meshd"
        # Without the cache, an emulated daemon takes longer for its first answer than a command waits.
        soon "its daemon answers" 300 on pi "MESHD_NO_CACHE=1 meshd status"
        step "and joins" on pi "MESHD_NO_CACHE=1 meshd join $token || { journalctl -n 40 -u meshd; false; }"
    else
        step "pi installs and joins" on pi "$install MESHD_NO_CACHE=1 MESHD_JOIN=$token sh"
    fi
    step "and pings" on pi "sudo meshd ping -c 1 -W 30 alpha"
    soon "ssh works" 60 on alpha "ssh pi.mesh true"
    step "a file comes back unchanged" on pi "head -c 5000000 /dev/urandom >file && ssh alpha.mesh cat <file | cmp - file"
done
echo passed
