# Sourced after containers.sh: a host of that network as a virtual machine with Debian's kernel, without KVM.

# make_machine_system SUITE amd64|arm64: sets $system.
make_machine_system() {
    needs mke2fs=e2fsprogs ssh=openssh-client
    [[ $2 == amd64 ]] || emulate_arm64
    # The initramfs gets the drivers of the disk alone: all others take longer than the boot.
    make_host_system "$1" "$1-machine-$2" --architectures="$2" --skip=check/qemu \
        --include="kmod,linux-image-cloud-$2,initramfs-tools,zstd" \
        --essential-hook='mkdir -p "$1/etc/initramfs-tools/conf.d" && echo MODULES=list >"$1/etc/initramfs-tools/conf.d/modules" &&
            printf "%s\n" virtio_pci virtio_blk ext4 >"$1/etc/initramfs-tools/modules"'
}

# start_machine HOST SYSTEM amd64|arm64: boots a copy of the system as 192.168.64.9, after start_hosts.
start_machine() {
    local disk=$folder/run/$1.disk qemu console
    if [[ $3 == amd64 ]]; then
        needs qemu-system-x86_64=qemu-system-x86
        qemu=(qemu-system-x86_64 -cpu Westmere) console=ttyS0
    else
        needs qemu-system-aarch64=qemu-system-arm
        # The processor of a Raspberry Pi 4.
        qemu=(qemu-system-aarch64 -machine virt -cpu cortex-a72) console=ttyAMA0
    fi
    echo "$1" >"$2/etc/hostname"
    printf '127.0.0.1 localhost\n127.0.1.1 %s\n' "$1" >"$2/etc/hosts"
    echo '/dev/vda / ext4 defaults 0 1' >"$2/etc/fstab"
    printf '%s\n' '[Match]' Name=eth0 '[Network]' Address=192.168.64.9/24 Gateway=192.168.64.254 \
        >"$2/etc/systemd/network/lan.network"
    ln -sf /lib/systemd/system/systemd-networkd.service "$2/etc/systemd/system/multi-user.target.wants/"
    # The containers and the machine let in the same user.
    local keys=root/.ssh
    cp "$folder/run/alpha/system/$keys/"{id_ed25519{,.pub},authorized_keys} "$2/$keys/"
    mke2fs -q -t ext4 -d "$2" "$disk" 3G >/dev/null
    ip -n "$lan" tuntap add mode tap name machine
    ip -n "$lan" link set machine master lan up
    ip netns exec "$lan" "${qemu[@]}" -accel tcg,thread=multi -smp 2 -m 1536 -display none -monitor none \
        -netdev tap,id=net,ifname=machine,script=no,downscript=no -device virtio-net-pci,netdev=net,romfile= \
        -serial "file:$folder/run/$1.log" -kernel "$(ls "$2"/boot/vmlinuz-*)" -initrd "$(ls "$2"/boot/initrd.img-*)" \
        -append "root=/dev/vda rw console=$console quiet net.ifnames=0 norandmaps mitigations=off" \
        -drive "file=$disk,format=raw,if=virtio,cache=unsafe" </dev/null &
    machines[$1]=192.168.64.9
    for _ in $(seq 150); do
        ! on "$1" true 2>/dev/null || return 0
        sleep 2
    done
    echo "error: $1 does not start: see $folder/run/$1.log" >&2
    exit 1
}

on_machine() {
    ip netns exec "$lan" ssh -F none -n -i "$folder/run/alpha/system/root/.ssh/id_ed25519" -o BatchMode=yes \
        -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=error "root@${machines[$1]}" "$2"
}
