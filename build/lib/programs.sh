# Sourced after needs.sh: provides the programs of programs.txt.

# Not in the checkout, which may be closed to the users that servers run as. pom.xml names this folder too.
unpacked=/var/cache/meshd-tests

# unpack PACKAGE: puts its files into a folder of its name, with those of the dependencies that this system lacks.
unpack() {
    local work=$unpacked/partial name
    rm -rf "$work" && mkdir -p "$work"/{debs/partial,root/usr/{bin,sbin,lib}} || return
    # Debian 12 has files in /lib and /sbin that later systems have in /usr.
    ln -s usr/{bin,sbin,lib} "$work/root"
    apt_install --download-only --reinstall -o Dir::Cache::archives="$work/debs" -o Debug::NoLocking=1 "$1" || return
    for name in "$work"/debs/*.deb; do
        # Nobody updates these files, so none keeps its setuid bit.
        dpkg --fsys-tarfile "$name" | tar -x -C "$work/root" --keep-directory-symlink --no-same-permissions || return
    done
    mv "$work/root" "$unpacked/$1" && rm -r "$work"
}

# link_program SCRIPT PACKAGE FILE: writes a script that runs a file of an unpacked package with its libraries.
# The file is this system's own if it comes from a dependency that is installed.
link_program() {
    local files lib=$unpacked/$2/usr/lib native
    native=$lib/$(uname -m)-linux-gnu
    if ! files=$(compgen -G "$unpacked/$2/$3" || compgen -G "/$3"); then
        echo "error: the package $2 has no /$3" >&2
        return 1
    fi
    install -D /dev/stdin "$1" <<END
#!/bin/sh
export LD_LIBRARY_PATH=$native:$native/systemd:$native/samba
export PYTHONPATH=$lib/python3/dist-packages
exec $(sort -V <<<"$files" | tail -n 1) "\$@"
END
}

# unpack_servers 'PROGRAM PACKAGE FILE'...
unpack_servers() (
    umask 022
    mkdir -p "$unpacked"
    exec 9<"$unpacked"
    flock 9
    # The files depend on this release, and on the packages that were installed.
    system=$(cat /etc/os-release && dpkg-query -W -f '${db:Status-Status} ${Package}\n' | grep '^installed ')
    if [[ -e $unpacked/system ]] && grep -qvxFf <(echo "$system") "$unpacked/system"; then
        rm -rf "${unpacked:?}"/*
    fi
    echo "$system" >"$unpacked/system"
    for server in "$@"; do
        read -r program package file <<<"$server"
        if [[ ! -e $unpacked/$package ]] && ! with_progress "unpacking $package into $unpacked" unpack "$package"; then
            echo "error: the tests need $program, and apt cannot fetch its package $package" >&2
            return 1
        fi
        [[ -e $unpacked/bin/$program ]] || link_program "$unpacked/bin/$program" "$package" "$file"
    done
)

# provide_programs short|long|nightly: for root.
provide_programs() {
    local program tests package file installed=() servers=()
    while read -r program tests package file; do
        if [[ $tests != short && $tests != "$1" && $1 != nightly ]]; then
            continue
        elif [[ -z $file ]]; then
            installed+=("$program=$package")
        elif has_program apt-get; then
            servers+=("$program $package $file")
        elif ! has_program "$program"; then
            echo "warning: $program is missing, so the tests that need it cannot pass" >&2
        fi
    done < <(grep -v '^#' build/programs.txt)
    needs "${installed[@]}"
    ((${#servers[@]} == 0)) || unpack_servers "${servers[@]}"
}
