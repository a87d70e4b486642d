#!/usr/bin/env bash
# Runs in the machine of build/vm.sh: three hosts with the kernel's WireGuard as data path and a policy. Scans each pair, and
# ends a connection by a change. KernelPathIT judges what this prints.
# Usage: build/vm/kernel-policy.sh HOMES, a folder with the homes of the three, which follow alpha, and with policy.toml.
set -u
cd "$(dirname "$0")/../.." || exit
. build/vm/hosts.sh
cp -a "$1" "$homes"
names=(alpha beta gamma)

on_alpha() { in_host alpha ./meshd --home "$homes/alpha" "$@" >&2; }
address6() { ip -n "$1" -6 -o addr show dev mesh0 scope global | awk '{ sub("/.*", "", $4); print $4 }'; }
has_rules() { in_host "$1" nft list chain inet meshd_mesh0k by_policy; }
serve() { # NAME PORT: sends back what it gets
    in_host "$1" perl -MIO::Socket::IP -e '$s = IO::Socket::IP->new(LocalHost => "::", LocalPort => shift, Listen => 9);
        while ($c = $s->accept) { next if fork; print $c $_ while <$c>; exit }' "$2" &
}
opens() { in_host "$1" timeout 10 bash -c "exec 3<>/dev/tcp/$2/$3" 2>/dev/null; }

for i in 0 1 2; do
    host "${names[i]}" "198.18.0.$((i + 1))"
    up "${names[i]}" --kernel
    serve "${names[i]}" 22
    serve "${names[i]}" 443
done
all_ready "${names[@]}"
on_alpha invite --out "$homes/unused.token"
on_alpha policy apply "$homes/policy.toml" --yes
for name in "${names[@]}"; do
    await 60 has_rules "$name" || tell "no-rules $name"
done

by_kernel() { goes_by "$1" "$(address "$2")" mesh0k && goes_by "$2" "$(address "$1")" mesh0k; }
scan() { # FROM TO
    local at port
    for at in "4 $(address "$2")" "6 $(address6 "$2")"; do
        for port in 22 443; do
            ! opens "$1" "${at#* }" "$port" || tell "open $1 $2 tcp/$port IPv${at% *}"
        done
        ! in_host "$1" ping -n -c 1 -w 5 "${at#* }" >/dev/null || tell "open $1 $2 icmp IPv${at% *}"
    done
}

for from in "${names[@]}"; do
    for to in "${names[@]}"; do
        [[ $from != "$to" ]] || continue
        # In emulation, a daemon at times takes a slow answer for a failure, and carries the packets for a while.
        for _ in 1 2 3; do
            await 60 by_kernel "$from" "$to" && seen=$(scan "$from" "$to") && by_kernel "$from" "$to" || continue
            echo "$seen"
            tell "by-kernel $from $to"
            break
        done
    done
done

in_host beta bash -c "exec 3<>/dev/tcp/$(address gamma)/443 || exit
    while echo line >&3 && read -r -u 3; do touch $homes/talks; sleep 0.2; done; touch $homes/ended" 2>/dev/null &
await 20 test -e "$homes/talks" && [[ ! -e $homes/ended ]] && tell "connection talks"
on_alpha disallow staff gamma tcp/443
await 20 test -e "$homes/ended" && tell "connection ended"
goes_by beta "$(address gamma)" mesh0k && tell "stays-by kernel"
tell "took $SECONDS"
