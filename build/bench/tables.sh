# Sourced by build/bench.sh: keeps measured values in files of $work, and prints tables.

# record NAME: adds the number on the standard input to a series. Fails if there is none.
record() { grep '^[0-9]' >>"$work/$1.values" || fail "no result for $1"; }

# percentile PERCENT: of the numbers on the standard input, by the nearest rank.
percentile() { sort -g | awk -v p="$1" '{v[NR] = $1} END {rank = int((NR * p + 99) / 100); print v[rank ? rank : 1]}'; }

calculate() { awk "BEGIN {print $1}"; }

readable() { awk '{printf "%." ($1 >= 99.95 ? 0 : $1 >= 9.995 ? 1 : 2) "f", $1}'; }

# figure NAME [PERCENT]: the median of a series, or another percentile.
figure() { percentile "${2:-50}" <"$work/$1.values" | readable; }

# ratio NAME NAME: the median of the ratios in each round.
ratio() { paste "$work/$1.values" "$work/$2.values" | awk '{print $1 / $2}' | percentile 50 | readable; }

row() { printf '| %s ' "$@" && echo '|'; }

heading() { printf '\n## %s\n\n' "$1"; }

columns() { row "$@" && printf '|---%.0s' "$@" && echo '|'; }

# in_turns FUNCTION ARGUMENT...: in each round, calls the function once for each argument.
in_turns() {
    local round argument
    for ((round = 0; round < rounds; round++)); do
        for argument in "${@:2}"; do
            "$1" "$argument"
        done
    done
}

# at_once FUNCTION ARGUMENT...: calls the function for all arguments in parallel.
at_once() {
    local argument job jobs=()
    for argument in "${@:2}"; do
        "$1" "$argument" &
        jobs+=($!)
    done
    for job in "${jobs[@]}"; do
        wait "$job"
    done
}
