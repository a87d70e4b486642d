# Sourced after needs.sh: clean Debian systems in folders. Needs root.

# make_system FOLDER SUITE [OPTION...]: makes a minimal system, unless the folder exists. The options are those of
# mmdebstrap(1). The folder appears when the system is complete.
make_system() {
    local folder=$1 suite=$2
    shift 2
    [[ ! -e $folder ]] || return 0
    needs mmdebstrap=mmdebstrap /usr/share/keyrings/debian-archive-keyring.gpg=debian-archive-keyring || return
    rm -rf --one-file-system "$folder.partial"
    mkdir -p "$(dirname "$folder")"
    # In namespaces of its own, so that an interrupted run leaves no mounts.
    with_progress "making a Debian system ($suite)" unshare --mount --pid --fork --kill-child --mount-proc \
        mmdebstrap --variant=minbase "$@" "$suite" "$folder.partial" || return
    mv "$folder.partial" "$folder"
}

# in_system FOLDER [--bind HERE THERE]... COMMAND...: runs a command there, with this network and this environment.
in_system() {
    # Not chroot: a program that enters a mount namespace of the system would leave a chroot.
    unshare --mount bash -ec '
        mount --rbind "$0" "$0"
        cd "$0"
        mkdir -p proc sys dev run mnt
        mount -t proc proc proc
        mount --rbind /sys sys
        mount --rbind /dev dev
        mount -t tmpfs -o mode=755 run run
        while [[ $1 == --bind ]]; do
            mount --mkdir --rbind "$2" "./$3"
            shift 3
        done
        export PATH=/usr/sbin:/usr/bin
        pivot_root . mnt
        umount --lazy /mnt
        cd /
        exec "$@"' "$@"
}

# Has the kernel run the programs of ARM64 systems with an emulator.
emulate_arm64() {
    local formats=/proc/sys/fs/binfmt_misc
    needs qemu-aarch64-static=qemu-user-static
    # QEMU's default processor authenticates pointers, which makes the programs of Debian 13 twice as slow.
    export QEMU_CPU=cortex-a72
    [[ -e $formats/register ]] || mount -t binfmt_misc binfmt_misc $formats
    [[ -e $formats/qemu-aarch64 ]] || cat /usr/lib/binfmt.d/qemu-aarch64.conf >$formats/register
}
