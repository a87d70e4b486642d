#!/usr/bin/env bash
# Boots Debian 13 for ARM64 in an emulated machine. It installs the package for all architectures, joins a mesh with a
# daemon of this x86-64 host, and exchanges a file with it. Both are in a network namespace without other networks.
# Needs root on an amd64 Debian. The first run makes the system, in .build/arm64.
set -euo pipefail
cd "$(dirname "$0")/.."
. build/needs.sh
. build/system.sh
needs_root_on_x86_64
needs qemu-system-aarch64=qemu-system-arm mke2fs=e2fsprogs ip=iproute2 socat=socat
folder=$PWD/.build/arm64
system=$folder/system
lab=meshd-arm64

package=$(ls daemon/target/dist/meshd_*_all.deb 2>/dev/null || true)
if [[ -z $package ]]; then
    mvn -q -B -ntp -DskipTests package
    package=$(ls daemon/target/dist/meshd_*_all.deb)
fi
mkdir -p "$folder"
emulate_arm64
make_system "$system" trixie --architectures=arm64 --skip=check/qemu \
    --include=systemd-sysv,dbus,udev,kmod,procps,iproute2,linux-image-cloud-arm64,initramfs-tools,zstd \
    --chrooted-customize-hook='echo /dev/vda / ext4 defaults 0 1 >/etc/fstab && echo pi >/etc/hostname &&
        printf "127.0.0.1 localhost\n127.0.1.1 pi\n" >/etc/hosts'
mkdir -p "$system/story"
cp "$package" "$system/story/meshd_all.deb"
# The machine has no way to the archive.
in_system "$system" apt-get update -q >>"$folder/apt.log" 2>&1
in_system "$system" apt-get install -y -q --download-only /story/meshd_all.deb >>"$folder/apt.log" 2>&1

home=$(mktemp -d)
disk=$(mktemp "$folder/disk.XXXXXX")
finish() {
    MESHD_NO_BUILD=1 ./meshd down --home "$home" >/dev/null 2>&1 || true
    ip netns pids "$lab" 2>/dev/null | xargs -r kill || true
    ip netns delete "$lab" 2>/dev/null || true
    rm -rf "$home" "$disk"
}
trap finish EXIT
ip netns delete "$lab" 2>/dev/null || true
ip netns add "$lab"
ip -n "$lab" link set lo up
ip -n "$lab" tuntap add mode tap name pi
ip -n "$lab" address add 192.168.64.1/24 dev pi
ip -n "$lab" link set pi up
here() { ip netns exec "$lab" "$@"; }

export MESHD_NO_BUILD=1
here ./meshd config init --home "$home" --name alpha >/dev/null
here ./meshd up --detach --home "$home"
# The network begins with the machine.
here ./meshd invite --home "$home" --endpoint 192.168.64.1:51821 --out "$home/token"
head -c 5000000 /dev/urandom >"$home/file"
here socat -U "TCP-LISTEN:7000" "FILE:$home/file" &
here socat -u "TCP-LISTEN:7001" "CREATE:$home/returned" &

cp "$home/token" build/arm64/story.sh "$system/story/"
echo "$(sha256sum <"$home/file" | cut -d' ' -f1)  /run/received" >"$system/story/sum"
cp build/boot/story.service "$system/etc/systemd/system/"
ln -sf ../story.service "$system/etc/systemd/system/multi-user.target.wants/story.service"
ln -sf /dev/null "$system/etc/systemd/system/serial-getty@ttyAMA0.service"
mke2fs -q -t ext4 -d "$system" "$disk" 3G

# The processor of a Raspberry Pi 4.
here timeout --kill-after=10 "${MESHD_BOOT_MINUTES:-30}m" qemu-system-aarch64 -accel tcg,thread=multi -machine virt \
    -cpu cortex-a72 -smp 2 -m 1536 -netdev tap,id=net,ifname=pi,script=no,downscript=no \
    -device virtio-net-pci,netdev=net,romfile= -display none -monitor none -serial stdio \
    -kernel "$(ls "$system"/boot/vmlinuz-*)" -initrd "$(ls "$system"/boot/initrd.img-*)" \
    -append 'root=/dev/vda rw console=ttyAMA0 quiet systemd.show_status=0' \
    -drive "file=$disk,format=raw,if=virtio,cache=unsafe" </dev/null | tee "$folder/last.log"
grep -q 'story: .* passed' "$folder/last.log"
cmp "$home/file" "$home/returned"
echo "the file came back unchanged"
