# Sourced by what runs in the machine of build/vm.sh: hosts with meshd at one switch. What was seen is told in lines of a word
# and its value.

# In emulation the JVM's second compiler keeps both cores busy for minutes.
export MESHD_NO_BUILD=1 JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1
homes=/tmp/mesh
ip link add br0 type bridge
ip link set br0 up

host() { # NAME ADDRESS
    ip netns add "$1"
    ip link add "$1" type veth peer name eth0 netns "$1"
    ip link set "$1" master br0 up
    ip -n "$1" addr add "$2/24" dev eth0
    ip -n "$1" link set eth0 up
    ip -n "$1" link set lo up
}
in_host() { ip netns exec "$@"; }
up() { # NAME OPTION...
    local name=$1
    shift
    rm -f "$homes/$name/ready"
    in_host "$name" ./meshd --home "$homes/$name" up "$@" >"$homes/$name/ready" 2>"$homes/$name/log" &
}
# To wait without starting programs, which would take one of the two emulated cores from the daemons.
mkfifo /run/silent
exec {silent}<>/run/silent
await() { # SECONDS COMMAND...: waits until it succeeds
    local until=$((SECONDS + $1))
    shift
    until "$@" >/dev/null 2>&1; do
        ((SECONDS < until)) || return 1
        read -r -t 0.2 -u "$silent" || true
    done
}
is_ready() { [[ -s $homes/$1/ready ]] && grep -q 'is ready' "$homes/$1/ready"; }
address() { ip -n "$1" -4 -o addr show dev mesh0 | awk '{ sub("/.*", "", $4); print $4 }'; }
goes_by() { [[ $(ip -n "$1" route get "$2") == *"dev $3 "* ]]; }
answers() { in_host "$1" ping -n -c 1 -W 1 "$2"; }
tell() { echo "saw: $*"; }
all_ready() { # NAME...
    for name in "$@"; do
        await 120 is_ready "$name" || { tell "not-ready $name"; cat "$homes/$name/log"; exit 1; }
    done
    tell "started-after $SECONDS"
}
