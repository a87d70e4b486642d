# Sourced by ./meshd in a checkout, by bin/meshd and by what makes the caches of a package: how Java is started. Plain
# POSIX shell, since a small system has no other.
#
# Set before: java_home, program (the folder with lib/ and native/), launcher (what starts a daemon of its own) and,
# if there are any, own_flags.

# A command that runs Java in a network of its own; see daemon_notes.
within=
# A command lives too short for the second compiler, and for fast reflection, which costs more to make than it saves. The
# selectors are named so that no other is looked for, in every jar.
command_flags="-Xmx64m -XX:TieredStopAtLevel=1 -Djdk.reflect.useNativeAccessorOnly=true
    -Djava.nio.channels.spi.SelectorProvider=sun.nio.ch.EPollSelectorProvider"
# What the compiler and the start needed goes back to the system. Packets leave next to nothing
# on the heap, so its young part is small. After a full collection, it has no gaps and shrinks at once (OldGarbage).
# The JVM looks for monitors and interned strings to clean up every 5 and 10 s, not four times a second and once: there are
# few, and an idle daemon sleeps. Another Java may not know these two options.
# One report of a crash, in the directory that the daemon runs in: the next one replaces it.
daemon_flags="-Xms16m -Xmn4m -Xmx256m -XX:MinHeapFreeRatio=5 -XX:MaxHeapFreeRatio=10 -XX:-ShrinkHeapInSteps
    -XX:MarkSweepDeadRatio=0 -XX:TrimNativeHeapInterval=10000 -XX:+IgnoreUnrecognizedVMOptions
    -XX:AsyncDeflationInterval=5000 -XX:ServiceThreadCleanupInterval=10000 -XX:ErrorFile=meshd-crash.log"
# C2 also compiles the branches that have not run yet, so that a new session or path causes no second compilation. It looks
# at a method only after some thousand calls, or it would double the cost of a start.
daemon_flags="$daemon_flags -XX:PerMethodTrapLimit=0 -XX:Tier3InvokeNotifyFreqLog=14 -XX:Tier2BackedgeNotifyFreqLog=18
    -XX:Tier3BackedgeNotifyFreqLog=18"
# C2 inlines only small methods. Otherwise it compiles the whole path of a packet again for each caller, which takes three
# times as long, and 25 MB more.
daemon_flags="$daemon_flags -XX:FreqInlineSize=100 -XX:InlineSmallCode=1000"
# C1 waits ten times as long as usual, because the code for reloads and reports would take 15 MB. What ran often in the
# training run is compiled within 64 calls, for the first packets, and profiled again after the usual 50,000.
daemon_flags="$daemon_flags -XX:Tier3InvocationThreshold=2000 -XX:Tier3MinInvocationThreshold=1000
    -XX:Tier3CompileThreshold=20000 -XX:Tier0InvokeNotifyFreqLog=4 -XX:Tier0ProfileDelayFactor=0.03
    -XX:Tier2ProfileDelayFactor=25"
# Netty would load the flight recorder.
daemon_flags="$daemon_flags -Dio.netty.jfr.enabled=false"
# The usual way needs the helper of this very Java. After an upgrade has replaced it, the daemon could not run nft.
daemon_flags="$daemon_flags -Djdk.lang.Process.launchMechanism=FORK"

# Java takes arguments and file names for text in the encoding of the locale. In one without UTF-8, or that is not installed,
# it knows no umlauts, and does not even start from a folder that has one. Every musl and nearly every glibc has this one.
for place in /usr/lib/locale/C.utf8 /usr/lib/locale/C.UTF-8 /lib/ld-musl-*; do
    if [ -e "$place" ]; then
        # The user's own, for the browser.
        MESHD_LC_ALL=${MESHD_LC_ALL-${LC_ALL-}}
        LC_ALL=C.UTF-8
        export LC_ALL MESHD_LC_ALL
    fi
done

# After su and under cron, the path lacks the folders of nft and iptables.
case :$PATH: in
    *:/usr/sbin:*) ;;
    *) export PATH="$PATH:/usr/sbin:/sbin" ;;
esac

# supervise_in_container FOLDER ARGUMENT...: if this is the daemon for which a container of the image has started, runs it
# below FOLDER/container-init. With the option --init of the engines, its parent is the first process.
supervise_in_container() {
    [ "${MESHD_CONTAINER:-}" = 1 ] && { [ $$ = 1 ] || [ "$PPID" = 1 ]; } || return 0
    init=$1/container-init
    shift
    case " $* " in
        *" help "* | *" --help "* | *" -h "* | *" --detach "*) ;;
        *" up "* | *" daemon run "* | *" join "*) exec "$init" "$launcher" "$@" ;;
    esac
}

# run_java FLAG... CLASS ARGUMENT...: runs Java; "exec" in $replace makes it take the place of this shell.
run_java() {
    case ${HOSTTYPE:-$(uname -m)} in
        aarch64) arch=aarch64 ;;
        *) arch=x86-64 ;;
    esac
    # In one fixed order: the cache of loaded classes holds for no other. The own jars first: what is in no cache is looked
    # for in one jar after the other, and to open all of them takes longer than a whole command.
    class_path=
    for jar in "$program"/lib/meshd-*.jar "$program"/lib/*.jar; do
        case :$class_path: in
            *":$jar:"*) ;;
            *) class_path=$class_path${class_path:+:}$jar ;;
        esac
    done
    # No performance counters, so that nothing is written to /tmp; native libraries are unpacked already. The cache of
    # classes is used where it was made to lie: moving it would mean a private copy of every page of it. It holds no
    # machine code, which Java before 25.0.5 would also run on a processor that lacks its instructions (JDK-8388703).
    # shellcheck disable=SC2086
    ${replace:-} ${within:-} "$java_home/bin/java" ${own_flags:-} -XX:+UseSerialGC -XX:-UsePerfData \
        -Xlog:disable -Xlog:all=error:stderr -XX:+UnlockDiagnosticVMOptions -XX:ArchiveRelocationMode=0 \
        -XX:-AOTAdapterCaching -XX:-AOTStubCaching \
        --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow \
        "-Djava.library.path=$program/native/META-INF/native" \
        "-Djna.boot.library.path=$program/native/com/sun/jna/linux-$arch" -Djna.nounpack=true -Djna.nosys=true \
        "-Dmeshd.launcher=$launcher" -cp "$class_path" "$@"
}

# start_java CACHES ARGUMENT...: runs the program in place of this shell, with the flags and the cache for a daemon or
# for a command.
start_java() {
    caches=$1
    shift
    cache=$caches/command.aot flags=$command_flags
    [ "${1:-}" != demo ] || export MESHD_IN_DEMO=1
    for word in "$@"; do
        case $word in
            __complete) break ;;
            up | run)
                cache=$caches/meshd.aot flags=$daemon_flags
                # The four daemons of a demo share the processors for a minute, half of which C2 would take.
                [ -z "${MESHD_IN_DEMO:-}" ] || flags="$flags -XX:TieredStopAtLevel=1"
                ;;
        esac
    done
    set -- io.meshd.daemon.Main "$@"
    if [ "$cache" = "$caches/meshd.aot" ]; then
        # On rare occasions, C2 would take more memory for one method than a small host has. It then leaves it to C1.
        set -- -XX:CompileCommand=quiet '-XX:CompileCommand=MemLimit,*.*,48m~stop' "$@"
        # glibc's initial value. Unless it is set, glibc raises it, and keeps megabytes that the compiler has freed.
        export MALLOC_TRIM_THRESHOLD_="${MALLOC_TRIM_THRESHOLD_:-131072}"
    fi
    if [ -e "$cache" ]; then
        set -- "-XX:AOTCache=$cache" "$@"
    fi
    replace=exec
    # Words without blanks in them.
    # shellcheck disable=SC2086
    run_java $flags "$@"
}

# make_caches FOLDER STAGE: has the JVM take notes of the classes that a training run in the folder STAGE loads, in
# FOLDER/meshd.aot and FOLDER/command.aot. Notes make every start several times faster; what cannot be made is left out,
# and everything works as well. Commands have notes of their own: all classes that are noted are loaded at the start, and
# they need few.
make_caches() (
    # The run starts daemons of its own, which must neither build nor train, nor take themselves for a build.
    MESHD_NO_BUILD=1 MESHD_BUILD_ONLY= MESHD_NO_CACHE=1 replace=
    unset MESHD_CONTAINER
    export MESHD_NO_BUILD MESHD_BUILD_ONLY MESHD_NO_CACHE
    # A training run mostly waits for answers, so both at once take little longer than one, but 400 MB.
    daemon_notes "$1/meshd.aot" "$2" &
    if [ -n "${in_turn:-}" ]; then
        wait
    fi
    # shellcheck disable=SC2086
    try_twice take_notes "$1/command.aot" -XX:-AOTRecordTraining $command_flags io.meshd.daemon.TrainingRun "$2" commands
    wait
)

# The notes of a daemon also tell which code runs most, for the compiler to begin with. That takes real traffic, so a
# network of its own, and the compiler that a daemon has. Notes without either would have it compile less than it should, so
# where no such network can be made they tell of classes alone.
daemon_notes() {
    # Only the training run generates thousands of classes for lambdas. A daemon finds them in the cache, and would compile
    # the generator in vain.
    unrecorded='-XX:CompileCommand=exclude,jdk.internal.classfile.*::*'
    for within in "unshare --net" "unshare --map-root-user --net"; do
        # shellcheck disable=SC2086
        if $within ip tuntap add mode tun name mesh0 >/dev/null 2>&1 \
            && take_notes "$1" $daemon_flags "$unrecorded" io.meshd.daemon.TrainingRun "$2" traffic; then
            return
        fi
    done
    within=
    try_twice take_notes "$1" -XX:-AOTRecordTraining -XX:TieredStopAtLevel=1 io.meshd.daemon.TrainingRun "$2"
}

# A training run starts daemons and waits for them, so it can fail on a busy host.
try_twice() { "$@" || "$@" || true; }

take_notes() {
    notes=$1
    shift
    (run_java -XX:AOTCacheOutput="$notes" "$@") >/dev/null 2>&1 || {
        rm -f "$notes"
        return 1
    }
}
