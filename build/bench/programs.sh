# Sourced by build/bench.sh: the sections that other programs measure. Most of these are among the tests.

# maven_log ARGUMENT...: runs Maven with its output in maven.log.
maven_log() {
    maven -Punchecked -am "$@" >"$work/maven.log" 2>&1 || fail "Maven failed:"$'\n'"$(tail -n 40 "$work/maven.log")"
}

# program MODULE CLASS ARGUMENT...: runs a main class of the tests, and prints its output as a block of code.
program() {
    local built=$1/target/unchecked
    if [[ ! -e $top/compiled ]]; then
        maven_log -pl node test-compile dependency:build-classpath -Dmdep.outputFile=target/classpath
        touch "$top/compiled"
    fi
    "$(find_java bin/java)/bin/java" -XX:+UseSerialGC --add-opens=java.base/java.{util,lang}=ALL-UNNAMED \
        -cp "$built/test-classes:$built/classes:$(<"$1/target/classpath")" "io.meshd.$1.$2" "${@:3}" \
        | sed '/^wall time/d; s/^/    /'
}

# test_rows CLASS: runs a test class with real daemons, and prints the rows of a table in its output.
test_rows() {
    maven_log -pl daemon test -Dtest="$1" -Dsurefire.failIfNoSpecifiedTests=false -Dmeshd.rounds="$rounds" -Dmeshd.slack=4
    grep '^| ' "$work/maven.log"
}

section_keys() {
    heading 'Many keys'
    build/keys.sh 10 1000
}

section_events() {
    heading 'Many peers'
    program node EventCost 10 4000
}

section_membership() {
    heading Membership
    program discovery Measurements few 5
    program discovery Measurements crash 100
    program discovery Measurements steady 100
}

section_decisions() {
    heading Decisions
    program trust LogCost hosts 2000
    program trust LogCost write 20000 "$work/decisions"
    program trust LogCost open "$work/decisions"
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
