# Sourced by build/bench.sh: the sections that other programs measure. Most of these are among the tests.

# maven_log ARGUMENT...: runs Maven with its output in maven.log.
maven_log() {
    maven -Punchecked -am "$@" >"$work/maven.log" 2>&1 || fail "Maven failed:"$'\n'"$(tail -n 40 "$work/maven.log")"
}

# program MODULE CLASS ARGUMENT...: runs a main class of the tests, and prints the rows of a table in its output.
program() {
    local built=$1/target/unchecked
    if [[ ! -e $top/compiled ]]; then
        maven_log -pl daemon test-compile dependency:build-classpath -Dmdep.outputFile=target/classpath
        touch "$top/compiled"
    fi
    "$(find_java bin/java)/bin/java" -XX:+UseSerialGC --add-opens=java.base/java.{util,lang}=ALL-UNNAMED \
        -Djava.util.logging.config.file=/dev/null -Dslf4j.internal.verbosity=ERROR \
        --enable-native-access=ALL-UNNAMED -Dmeshd.launcher="$PWD/meshd" -Dmeshd.slack=4 \
        -cp "$built/test-classes:$built/classes:$(<"$1/target/classpath")" "io.meshd.$2" "${@:3}" \
        | sed -n '/^| /p'
}

# test_rows CLASS: runs a test class with real daemons, and prints the rows of a table in its output.
test_rows() {
    maven_log -pl daemon test -Dtest="$1" -Dsurefire.failIfNoSpecifiedTests=false -Dmeshd.rounds="$rounds" -Dmeshd.slack=4
    grep '^| ' "$work/maven.log"
}

section_keys() {
    heading 'Many keys'
    build/bench-keys.sh 10 1000
}

section_events() {
    heading 'Many peers'
    columns event peers 'median, µs' 'least to most'
    program node node.core.EventCost 10 4000
}

section_membership() {
    heading Membership
    columns news members 'median, s' '90 %' '99 %' most runs
    program discovery discovery.Measurements few 5
    program discovery discovery.Measurements crash 100
}

section_idle() {
    heading 'Idle traffic'
    columns '100 hosts, MB a day' 'mean of the members' 'the administrator' 'the relay'
    program node node.sim.IdleMesh 100 $((2 * minutes))
}

section_office() {
    heading 'An office'
    columns "$office_hosts hosts" 'real daemons' simulator
    program daemon daemon.lab.OfficeBench "$office_hosts" "$minutes" real simulated
}

section_crowd() {
    heading 'A crowd returns'
    columns after s
    program daemon node.sim.Crowd OFFICE 200 0.1
}

section_decisions() {
    heading Decisions
    columns decision 'mean, bytes' most administrator 'hosts that have it after 5 s'
    program trust trust.log.LogCost hosts 2000
    program trust trust.log.LogCost write 20000 "$work/decisions"
    echo
    columns hosts decisions 'time to open, ms'
    program trust trust.log.LogCost open "$work/decisions"
}

section_policy() {
    heading Policy
    columns '' 'one TCP stream, Gbit/s' 'a new connection, µs'
    test_rows PolicyBench
}

section_paths() {
    heading Paths
    columns '' median most
    test_rows PathGoalsIT
}
