#!/usr/bin/env bash
# Programs of Debian 13 for tests on any Debian, without installing them.
#   build/trixie.sh fetch        unpacks firewalld, nftables and Podman's netavark into .build/trixie
#   build/trixie.sh run WORD...  runs a command there, in the present network namespace and with this machine's /tmp;
#                                ends with 77 when the programs are not there
set -euo pipefail
folder="$(cd "$(dirname "$0")/.." && pwd)/.build/trixie"
root=$folder/root

apt_of_trixie() {
    apt-get -qq -o Dir::Etc::sourcelist="$folder/sources.list" -o Dir::Etc::sourceparts=- -o Dir::Cache="$folder/cache" \
        -o Dir::State::lists="$folder/lists" -o Dir::State::status=/dev/null -o APT::Sandbox::User=root "$@"
}

fetch() {
    [ ! -e "$folder/complete" ] || return 0
    mkdir -p "$folder"/{lists,cache/archives}/partial "$root"/{usr/{bin,sbin,lib,lib64},proc,sys,dev,tmp,run,var/log}
    local mirror package name
    mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
    echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror trixie main" >"$folder/sources.list"
    apt_of_trixie update
    apt_of_trixie install -y --download-only --no-install-recommends firewalld dbus-daemon nftables netavark dash coreutils
    for name in bin sbin lib lib64; do ln -sfn "usr/$name" "$root/$name"; done
    for package in "$folder"/cache/archives/*.deb; do
        dpkg --fsys-tarfile "$package" | tar -C "$root" -x --keep-directory-symlink
    done
    cp /etc/{passwd,group,protocols,services} "$root/etc"
    rm -rf "$folder"/{lists,cache}
    touch "$folder/complete"
}

run() {
    [ -e "$folder/complete" ] || { echo "no programs of Debian 13: build/trixie.sh fetch" >&2; exit 77; }
    exec unshare --mount sh -ec 'for name in proc sys dev tmp; do mount --rbind "/$name" "$0/$name"; done
        mount -t tmpfs run "$0/run"
        PATH=/usr/sbin:/usr/bin exec chroot "$0" "$@"' "$root" "$@"
}

"$@"
