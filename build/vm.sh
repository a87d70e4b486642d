#!/usr/bin/env bash
# Boots Debian's kernel in a virtual machine, without KVM, and runs a command in it: for what the kernel of this machine
# lacks, such as WireGuard and netem. The machine sees the files of this one; what it writes is gone at its end.
# Usage: build/vm.sh COMMAND [ARGUMENT...]. Needs root on an amd64 Debian. The first run fetches the kernel, into .build/vm.
set -euo pipefail
cd "$(dirname "$0")/.."
. build/lib/needs.sh
if [[ $(id -u) -ne 0 || $(uname -m) != x86_64 ]]; then
    echo "error: a virtual machine with Debian's kernel CANNOT RUN here: it needs root on an x86-64 machine" >&2
    exit 1
fi
needs qemu-system-x86_64=qemu-system-x86 cpio=cpio modprobe=kmod
folder=$PWD/.build/vm
# The disk's way in, then what tests need.
root_modules="virtio_pci 9pnet_virtio 9p overlay"
modules="tun veth bridge wireguard sch_netem nf_tables nft_chain_nat nft_masq nft_nat nft_ct nft_reject_inet"

fetch() {
    local work=$folder/making package
    echo "fetching Debian's kernel" >&2
    rm -rf "$work" "$folder/kernel"
    mkdir -p "$work"/usr/{lib,bin}
    # Debian 12 has files in /lib and /bin that later systems have in /usr.
    ln -s usr/{lib,bin} "$work"
    apt_update
    package=$(apt-cache depends linux-image-amd64 | grep -o 'linux-image-[0-9].*')
    (cd "$work" && apt-get download -qq -o APT::Sandbox::User=root "$package" busybox-static)
    for package in "$work"/*.deb; do
        dpkg --fsys-tarfile "$package" | tar -x -C "$work" --keep-directory-symlink
    done
    rm "$work"/*.deb
    depmod -b "$work" "$(ls "$work/lib/modules")"
    mv "$work" "$folder/kernel"
}

mkdir -p "$folder"
[[ -e $folder/kernel/bin/busybox ]] || fetch
version=$(ls "$folder/kernel/lib/modules")

# All that is needed until the files of this machine are there.
start=$(mktemp -d "$folder/start.XXXXXX")
trap 'rm -rf "$start"' EXIT
mkdir -p "$start"/{bin,proc,modules}
cp "$folder"/kernel/bin/busybox "$start/bin/"
cp build/vm/init "$start/init"
for module in $root_modules; do
    modprobe -d "$folder/kernel" -S "$version" --show-depends "$module" | awk '$1 == "insmod" { print $2 }'
done | awk '!seen[$0]++' | while read -r file; do
    cp "$file" "$start/modules/"
    basename "$file" >>"$start/modules/order"
done
(cd "$start" && find . -print0 | cpio --null -o -H newc --quiet) | gzip -1 >"$start.gz"
trap 'rm -rf "$start" "$start.gz"' EXIT

# The caller's PATH has the servers that are only unpacked.
printf '%q ' env "PATH=$PATH:/usr/sbin:/sbin" "$@" >"$folder/command"
log=$folder/last.log
# QEMU translates code again at each random address, and is slow at AVX, which Westmere lacks, and at the HPET as clock.
for_speed="norandmaps tsc=reliable mitigations=off init_on_alloc=0"
timeout --kill-after=10 "${MESHD_VM_SECONDS:-580}" qemu-system-x86_64 -accel tcg,thread=multi -cpu Westmere -smp 2 -m 3072 \
    -nic none -display none -monitor none -serial stdio -no-reboot \
    -kernel "$folder/kernel/boot/vmlinuz-$version" -initrd "$start.gz" \
    -virtfs local,path=/,mount_tag=host,security_model=none,readonly=on,multidevs=remap \
    -append "console=ttyS0 quiet panic=-1 $for_speed meshd=$PWD modules=${modules// /,}" </dev/null | tee "$log"
grep -q '^vm: ended with 0' "$log"
