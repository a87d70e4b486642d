# Sourced by build/bench.sh: pings beside an upload through a modem with a large buffer. Each line has a network for each
# system, named LINE-SYSTEM. The lines run at once, and the systems take turns. The fast line has a turn of its own,
# because it needs as much processor time as all others. The device joins it: meshd would take a busy one for a queue.

upload_lines=(slow usual fast bbr changing download device rival)
declare -A upload_rates=([slow]=2 [fast]=50)
declare -A upload_titles=([slow]='2 Mbit/s' [usual]='10 Mbit/s' [fast]='50 Mbit/s' [bbr]='10 Mbit/s, BBR'
    [changing]='10, then 5, then 10 Mbit/s' [download]='10 Mbit/s, a download' [device]='10 Mbit/s, to a WireGuard device'
    [rival]='10 Mbit/s, beside a rival upload')

section_upload() {
    local line
    # The optimising compilers of 17 daemons would fill two cores for a minute.
    local -x own_flags=-XX:TieredStopAtLevel=1
    for line in "${upload_lines[@]}"; do
        modem_network "$line-wireguard" wireguard
        if [[ $line == device ]]; then
            modem_network "$line-meshd" device
        else
            modem_network "$line-meshd" meshd
        fi
    done
    modem_network rival-unshaped meshd 'shape = false'
    in_turns measure_uploads wireguard meshd fast
    heading 'Ping beside an upload'
    columns link 'wireguard-go: median / 95 %, ms' Mbit/s 'meshd: median / 95 %, ms' Mbit/s
    for line in "${upload_lines[@]}"; do
        row "${upload_titles[$line]}" "$(round_trip_figures "$line-wireguard")" "$(figure "$line-wireguard")" \
            "$(round_trip_figures "$line-meshd")" "$(figure "$line-meshd")"
    done
    row 'the same with `tunnel.shape = false`' '' '' "$(round_trip_figures rival-unshaped)" "$(figure rival-unshaped)"
}

# modem_network NETWORK KIND [SETTING]. The modem is a bridge of its own: a queue in the sender would hold its socket back.
modem_network() {
    local host
    add_hosts "$1"-{1,2,3,modem}
    at "$1-modem" ip link add modem up type bridge
    for host in "$1"-{1,2,3}; do
        cable "$host" "$1-modem" 0
    done
    limit "$1" 100
    [[ $1 != rival-* ]] || background "$1-2" iperf3 -s -p 5202
    tunnel "$@"
}

# limit NETWORK PERCENT: sets the rate of the line. The buffer holds 500 ms of its full rate.
limit() {
    local megabits=${upload_rates[${1%-*}]:-10} port=to2
    [[ $1 != download-* ]] || port=to1
    at "$1-modem" tc qdisc replace dev $port root tbf rate $((megabits * $2 * 10))kbit burst 4kb limit $((megabits * 62500))
}

measure_uploads() {
    local line networks=()
    for line in "${upload_lines[@]}"; do
        [[ $line == fast || $line == device ]] || networks+=("$line-$1")
    done
    case $1 in
        wireguard) networks+=(rival-unshaped) ;;
        fast) networks=({fast,device}-{wireguard,meshd}) ;;
    esac
    at_once measure_upload "${networks[@]}"
}

measure_upload() {
    local options=() upload beside= seconds=16
    case $1 in
        bbr-*) options=(-C bbr) ;;
        download-*) options=(-R) ;;
        rival-*) transfer "$1-3" 198.18.0.2 $seconds -p 5202 >/dev/null & beside=$! ;;
        changing-*) (sleep 7 && limit "$1" 50 && sleep 4 && limit "$1" 100) & beside=$! ;;
    esac
    transfer "$1-1" "${targets[$1]}" $seconds "${options[@]}" | record "$1" &
    upload=$!
    sleep 5
    round_trips "$1" "$1" 100 0.1
    wait $upload
    [[ ! $beside ]] || wait "$beside"
}
