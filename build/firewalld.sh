#!/usr/bin/env bash
# Starts the unpacked firewalld for the present network namespace.
# Usage: build/firewalld.sh DIR; DIR gets its settings, and bin/firewall-cmd.
set -euo pipefail
. "$(dirname "$0")/programs.sh"
dir=$1

mkdir -p "$dir/firewalld"
export DBUS_SYSTEM_BUS_ADDRESS="unix:path=$dir/bus"
link_program "$dir/bin/firewall-cmd" firewalld usr/bin/firewall-cmd "DBUS_SYSTEM_BUS_ADDRESS=$DBUS_SYSTEM_BUS_ADDRESS"
dbus-daemon --session --address="$DBUS_SYSTEM_BUS_ADDRESS" --fork
firewalld --nofork --nopid --log-file "$dir/firewalld.log" --system-config "$dir/firewalld" \
    --default-config "$unpacked/firewalld/usr/lib/firewalld" >>"$dir/firewalld.log" 2>&1 </dev/null &
for _ in $(seq 100); do
    "$dir/bin/firewall-cmd" --state >/dev/null 2>&1 && exit 0
    sleep 0.1
done
cat "$dir/firewalld.log" >&2
exit 1
