# Sourced by build/bench.sh: the sections with daemons on a fast line.

section_throughput() {
    local name networks=(wireguard nebula direct chacha relay)
    needs nebula=nebula >&2
    network nebula nebula
    network wireguard wireguard
    network direct meshd
    network chacha meshd 'cipher = "chacha20"'
    network relay relay
    for name in direct chacha relay; do
        transfer "$name-1" "${targets[$name]}" 10 >/dev/null
    done
    in_turns measure_throughput "${networks[@]}"
    heading Throughput
    columns '' Gbit/s 'least to most' ratio 'processor time of all daemons, s per GB'
    throughput_row wireguard wireguard-go ''
    throughput_row nebula "Nebula $(nebula -version | cut -d ' ' -f 2)" "$(ratio nebula wireguard) × wireguard-go"
    throughput_row direct meshd "$(ratio direct wireguard) × wireguard-go"
    throughput_row chacha 'meshd with ChaCha20' "$(ratio chacha wireguard) × wireguard-go"
    throughput_row relay 'meshd through a relay' "$(ratio relay direct) × direct"
}

measure_throughput() {
    local before rate seconds=3
    before=$(processor_seconds "$1")
    rate=$(transfer "$1-1" "${targets[$1]}" $seconds)
    calculate "$rate / 1000" | record "$1"
    calculate "($(processor_seconds "$1") - $before) / ($rate * $seconds / 8000)" | record "$1-cost"
}

throughput_row() { row "$2" "$(figure "$1")" "$(figure "$1" 0) to $(figure "$1" 100)" "$3" "$(figure "$1-cost")"; }

section_pings() {
    local name before idle=30 networks=(wireguard nebula meshd)
    needs nebula=nebula >&2
    for name in "${networks[@]}"; do
        network "$name" "$name"
    done
    for name in "${networks[@]}"; do
        round_trips "$name" "$name-first" 60 0.05
        record_memory "$name" start
    done
    for name in "${networks[@]}"; do
        round_trips "$name" unused 1000 0.003
    done
    in_turns measure_pings "${networks[@]}"
    transfer meshd-1 "${targets[meshd]}" 20 --bidir >/dev/null
    in_turns measure_floods "${networks[@]}"
    heading 'Single packets'
    columns '' wireguard-go Nebula meshd
    peers_row 'the first 60 pings, once: median / 95 %, ms' round_trip_figures -first
    peers_row 'after 1,000 pings: median / 95 %, ms' round_trip_figures ''
    peers_row 'flood ping, ms' figure -flood
    peers_row 'UDP of 1,300 bytes, Mbit/s' figure -udp
    peers_row 'resident / private memory at the start, MB' memory_figures -start
    peers_row 'the same after the floods' memory_figures -end
    peers_row 'most resident memory at any time, MB' peak_megabytes -1
    before=$(processor_seconds meshd)
    sleep $idle
    printf '\nIdle for the next %s s, a daemon uses %s %% of a core and %s MB.\n' $idle \
        "$(calculate "($(processor_seconds meshd) - $before) / 2 / $idle * 100" | readable)" "$(resident_megabytes meshd-1)"
}

measure_pings() { round_trips "$1" "$1" 40 0.05; }

measure_floods() {
    at "$1-1" ping -nqf -c 10000 "${targets[$1]}" | awk -F / '/^rtt/ {print $5}' | record "$1-flood"
    transfer "$1-1" "${targets[$1]}" 3 -u -b 0 -l 1300 | record "$1-udp"
    record_memory "$1" end
}

# record_memory NETWORK SERIES
record_memory() {
    resident_megabytes "$1-1" | record "$1-$2-resident"
    awk '/^RssAnon/ {print $2 / 1024}' "/proc/${daemons[$1-1]}/status" | record "$1-$2-private"
}

memory_figures() { printf '%.0f / %.0f' "$(figure "$1-resident")" "$(figure "$1-private")"; }

peak_megabytes() { awk '/^VmHWM:/ {print int($2 / 1024)}' "/proc/${daemons[$1]}/status"; }

# peers_row TITLE FUNCTION SUFFIX: what the function prints for the series of each VPN.
peers_row() { row "$1" "$("$2" "wireguard$3")" "$("$2" "nebula$3")" "$("$2" "meshd$3")"; }

section_commands() {
    local command commands=(version status peers)
    network meshd meshd
    in_turns measure_command "${commands[@]}"
    heading Commands
    columns command s
    for command in "${commands[@]}"; do
        row "\`meshd $command\`" "$(figure "$command")"
    done
}

measure_command() {
    local begun=$EPOCHREALTIME
    ./meshd --home "$work/meshd-1" "$1" >/dev/null
    calculate "$EPOCHREALTIME - $begun" | record "$1"
}

section_memory() {
    local sixth sample
    network meshd meshd
    heading Memory
    columns 'until minute' 'median, MB' 'most, MB'
    for sixth in {1..6}; do
        for ((sample = 0; sample < minutes; sample++)); do
            transfer meshd-1 "${targets[meshd]}" 10 --bidir -b 5M >/dev/null
            resident_megabytes meshd-1 | record "$sixth"
            # The server of iperf3 does not listen for a moment after each transfer.
            sleep 0.2
        done
        row "$(calculate "$sixth * $minutes / 6" | readable)" "$(figure "$sixth")" "$(figure "$sixth" 100)"
    done
}
