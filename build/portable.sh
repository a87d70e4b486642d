#!/usr/bin/env bash
# Runs two hosts of the portable archive in user space, on loopback, and passes a file between them. Needs no root, and
# is meant for Linux, macOS and Git's bash on Windows. Usage: build/portable.sh ARCHIVE.zip
set -euo pipefail
# Paths of sockets are short on macOS.
work=$(mktemp -d /tmp/meshd.XXXXXX)
unzip -q "$1" -d "$work"
cd "$work"
launcher=$(echo meshd-*/bin/meshd)
[[ $OSTYPE != msys && $OSTYPE != cygwin ]] || launcher=$launcher.cmd
on() { "./$launcher" --home "$1" "${@:2}" | tr -d '\r'; }
finish() {
    on alpha down || true
    on beta down || true
    [[ -z ${server:-} ]] || kill "$server"
    cd / && rm -rf "$work"
}
trap finish EXIT

mkdir files
head -c 5000000 /dev/urandom >files/file
"${JAVA_HOME:+$JAVA_HOME/bin/}jwebserver" -p 51880 -d "$PWD/files" -o none &
server=$!
for host in alpha:51881 beta:51882; do
    mkdir -m 700 "${host%:*}"
    printf '%s\n' '[node]' "name = \"${host%:*}\"" "listen_port = ${host#*:}" '[nat]' 'port_mapping = false' \
        'lan_discovery = false' >"${host%:*}/meshd.toml"
done
on alpha up --userspace --detach
on alpha expose 80 localhost:51880
on alpha invite --endpoint 127.0.0.1:51881 --out invitation
on beta join --userspace invitation
on beta ping -c 1 alpha
curl -fsS --noproxy '' --proxy "$(on beta proxy --password)" http://alpha/file | cmp - files/file
on beta forward --all-users 51883 alpha:80
curl -fsS --noproxy '*' http://localhost:51883/file | cmp - files/file
echo passed
