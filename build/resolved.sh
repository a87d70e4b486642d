#!/usr/bin/env bash
# Starts the unpacked systemd-resolved with a message bus. Only for a mount namespace with a /run of its own, which gets
# /run/bin/resolvectl.
# Usage: build/resolved.sh DIR SERVER; it asks SERVER by eth0, and DIR gets its files.
set -euo pipefail
. "$(dirname "$0")/programs.sh"
dir=$1 server=$2
# The user that the package makes, or another whom the bus knows. Only the first one may ask polkit.
user=$(id -nu systemd-resolve 2>/dev/null || echo nobody)

link_program /run/bin/resolvectl systemd-resolved usr/bin/resolvectl
mkdir -p /run/dbus /run/systemd/resolve
chown "$user" /run/systemd/resolve
cat >"$dir/bus.conf" <<'END'
<!DOCTYPE busconfig PUBLIC "-//freedesktop//DTD D-Bus Bus Configuration 1.0//EN"
 "http://www.freedesktop.org/standards/dbus/1.0/busconfig.dtd">
<busconfig>
  <type>system</type>
  <auth>EXTERNAL</auth>
  <listen>unix:path=/run/dbus/system_bus_socket</listen>
  <policy context="default">
    <allow user="*"/>
    <allow own="*"/>
    <allow send_type="method_call"/>
    <allow send_destination="*" eavesdrop="false"/>
    <allow receive_sender="*"/>
  </policy>
</busconfig>
END
dbus-daemon --config-file="$dir/bus.conf" --fork
rights=-all,+setpcap,+net_raw,+net_bind_service
setpriv --reuid "$user" --regid nogroup --clear-groups --inh-caps "$rights" --ambient-caps "$rights" \
    systemd-resolved >>"$dir/resolved.log" 2>&1 </dev/null &
for _ in $(seq 100); do
    /run/bin/resolvectl dns eth0 "$server" >/dev/null 2>&1 && exit 0
    sleep 0.1
done
cat "$dir/resolved.log" >&2
exit 1
