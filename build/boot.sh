#!/usr/bin/env bash
# Boots Debian with systemd in a container, then in a virtual machine without KVM, and has the package live through what
# hosts do to it: build/boot/story.sh. Needs root on an amd64 Debian. The first run makes the system, in .build/boot.
# Usage: build/boot.sh [PACKAGE.deb], else the package is built.
set -euo pipefail
cd "$(dirname "$0")/.."
. build/lib/needs.sh
. build/lib/system.sh
needs_root_on_x86_64
needs qemu-system-x86_64=qemu-system-x86 mke2fs=e2fsprogs \
    systemd-nspawn=systemd-container
folder=$PWD/.build/boot
system=$folder/system
# Java is some fifteen times slower than outside; a machine that does other things as well may need more.
minutes=${MESHD_BOOT_MINUTES:-30}

# Docker and NetworkManager run when the story starts them. The initramfs gets the drivers of the disk alone: loading all
# others takes longer than the boot.
make_system "$system" bookworm \
    --include=systemd-sysv,systemd-timesyncd,dbus,udev,kmod,procps,iproute2,nftables,iptables,network-manager,docker.io \
    --include=linux-image-cloud-amd64,initramfs-tools,zstd \
    --chrooted-customize-hook='set -e
        systemctl disable docker.service docker.socket containerd.service NetworkManager.service
        echo MODULES=list >/etc/initramfs-tools/conf.d/modules
        printf "%s\n" virtio_pci virtio_blk ext4 >>/etc/initramfs-tools/modules
        update-initramfs -u
        echo /dev/vda / ext4 defaults 0 1 >/etc/fstab
        echo host >/etc/hostname'

package=${1:-}
if [[ -z $package ]]; then
    build_packages
    package=$(ls daemon/target/dist/meshd_*_amd64.deb)
fi

mkdir -p "$system/story"
rm -f "$system"/story/*
cp "$package" "$system/story/meshd.deb"
cp build/boot/story.sh build/boot/uplink.sh "$system/story/"
cp build/boot/story.service "$system/etc/systemd/system/"
ln -sf ../story.service "$system/etc/systemd/system/multi-user.target.wants/story.service"
# Nobody logs in, and the console is for the story.
ln -sf /dev/null "$system/etc/systemd/system/serial-getty@ttyS0.service"

# The container writes into memory, so the system stays as it is for the machine.
options=(--quiet --directory="$system" --volatile=overlay --boot --register=no --private-network --bind=/dev/net/tun)
[[ -d /run/systemd/system ]] || options+=(--keep-unit)
timeout --kill-after=10 5m systemd-nspawn "${options[@]}" </dev/null | tee "$folder/container.log"
grep -q 'story: passed' "$folder/container.log"

disk=$(mktemp "$folder/disk.XXXXXX")
trap 'rm -f "$disk"' EXIT
mke2fs -q -t ext4 -d "$system" "$disk" 3G

# As in build/vm.sh and build/vm/hosts.sh.
for_speed="norandmaps tsc=reliable mitigations=off systemd.setenv=JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1"
# No network: nothing in there is to reach anybody. One processor: with two, Java has crashed at the entry of a
# compiled method, which it patches while other threads run.
timeout --kill-after=10 "${minutes}m" qemu-system-x86_64 -accel tcg -cpu Westmere -smp 1 -m 1536 -nic none \
    -display none -monitor none -serial stdio -kernel "$system/vmlinuz" -initrd "$system/initrd.img" \
    -append "root=/dev/vda rw console=ttyS0 quiet systemd.show_status=0 $for_speed" \
    -drive "file=$disk,format=raw,if=virtio,cache=unsafe" </dev/null | tee "$folder/last.log"
grep -q 'story: passed' "$folder/last.log"
