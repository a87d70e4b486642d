package io.meshd.daemon;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaModifier.STATIC;
import static com.tngtech.archunit.core.domain.JavaModifier.SYNTHETIC;
import static com.tngtech.archunit.lang.conditions.ArchPredicates.are;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.fields;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noFields;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.AccessTarget;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaField;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.lang.ArchRule;
import java.security.SecureRandom;
import java.time.Clock;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** Checks rules of the code that no compiler knows. Maven keeps the modules apart. */
final class ArchitectureTest {
    private static final String ROOT = "io.meshd";
    private static final String[] JDK_AND_ANNOTATIONS = {"java..", "org.jspecify.."};
    /** Packages without input and output. Callers pass in time, randomness and packets; effects go to an outbox. */
    private static final String[] PURE = {"io.meshd.identity..", "io.meshd.protocol..", "io.meshd.tunnel..",
            "io.meshd.nat..", "io.meshd.discovery..", "io.meshd.trust..", "io.meshd.node", "io.meshd.node.forwarding",
            "io.meshd.node.guests", "io.meshd.node.decisions", "io.meshd.node.diagnosis", "io.meshd.node.dht",
            "io.meshd.node.state", "io.meshd.node.core", "io.meshd.node.peers", "io.meshd.node.sessions",
            "io.meshd.stack"};

    private static final JavaClasses CLASSES = new ClassFileImporter()
            // ArchUnit's own option does not know the folder that "./test quick" uses. The -tests.jar files contain
            // shared test classes.
            .withImportOption(location -> !location.contains("/test-classes/"))
            .withImportOption(location -> !location.contains("-tests.jar"))
            .importPackages(ROOT);

    @Test
    void seesTheWholeProgram() {
        assertThat(CLASSES.stream().map(JavaClass::getPackageName).distinct()).contains("io.meshd.identity",
                "io.meshd.protocol", "io.meshd.tunnel", "io.meshd.nat", "io.meshd.discovery", "io.meshd.netio",
                "io.meshd.node", "io.meshd.daemon", "io.meshd.operator.cli");
    }

    @Test
    void nodeDoesNotKnowWhoDrivesIt() {
        check(noClasses().that().resideInAnyPackage(PURE).should().dependOnClassesThat()
                .resideInAPackage("io.meshd.node.embed.."));
    }

    @Test
    void identityAndProtocolNeedNoFrameworks() {
        check(classes().that().resideInAnyPackage("io.meshd.identity..", "io.meshd.protocol..").should()
                .onlyDependOnClassesThat(resideInAnyPackage(JDK_AND_ANNOTATIONS)
                        .or(resideInAnyPackage("io.meshd.identity..", "io.meshd.protocol..", "org.bouncycastle..",
                                "javax.crypto.."))));
    }

    @Test
    void packagesHaveNoCycles() {
        check(slices().matching("io.meshd.(**)").should().beFreeOfCycles());
    }

    @Test
    void onlyTheRuntimeKnowsWhatChangesTheHost() {
        check(noClasses().that()
                .resideOutsideOfPackages("io.meshd.daemon.runtime", "io.meshd.daemon.host..",
                        "io.meshd.daemon.userspace")
                .should()
                .dependOnClassesThat().resideInAnyPackage("io.meshd.daemon.host..", "io.meshd.daemon.userspace"));
    }

    @Test
    void whatChangesTheHostStartsNoThreadAndReadsNoClock() {
        String[] host = {"io.meshd.daemon.host..", "io.meshd.daemon.userspace"};
        checkNoThreads(host);
        checkNoClock(host);
        check(noClasses().that().resideInAnyPackage(host).should().callMethodWhere(named("clocks and waits",
                call -> isOwner(call.getTarget(), "io.meshd.netio.BootClock") || call.getName().equals("sleep"))));
    }

    @Test
    void onlyTheStartOfTheProgramUsesTheCommands() {
        check(noClasses().that().resideInAPackage("io.meshd.daemon..").and()
                .haveNameNotMatching(".*\\.(Main|Training\\w+|DaemonRunner|EmbeddedDaemon)(\\$.*)?").should()
                .dependOnClassesThat().resideInAPackage("io.meshd.operator.."));
    }

    @Test
    void onlyTheDaemonAndItsTablesSeeAllParts() {
        check(classes().that().haveNameMatching(".*\\.runtime\\.(Parts|RunningDaemon)").should()
                .onlyHaveDependentClassesThat()
                .haveNameMatching(
                        ".*\\.(Parts|(Running|Embedded)?Daemon|RunningNode|ControlHandler|N(ode|etwork)Events)"));
    }

    @Test
    void pureCodeOpensNothing() {
        check(noClasses().that().resideInAnyPackage(PURE).should().dependOnClassesThat(
                resideInAnyPackage("java.nio.file..", "java.nio.channels..", "java.util.logging..", "javax.net..",
                        "java.net.http..", "com.sun.jna..", "io.netty.channel..")
                        .or(named("java.io.File", "java.io.FileInputStream", "java.io.FileOutputStream",
                                "java.io.RandomAccessFile", "java.io.FileReader", "java.io.FileWriter",
                                "java.net.Socket", "java.net.ServerSocket", "java.net.DatagramSocket",
                                "java.net.MulticastSocket", "java.net.NetworkInterface", "java.net.URL",
                                "java.net.URLConnection", "java.lang.System$Logger", "java.lang.Process",
                                "java.lang.ProcessBuilder"))));
        check(noClasses().that().resideInAnyPackage(PURE).should().callMethodWhere(named("name lookups",
                call -> isOwner(call.getTarget(), "java.net.InetAddress")
                        && Set.of("getByName", "getAllByName", "getLocalHost").contains(call.getTarget().getName()))));
    }

    @Test
    void pureCodeHasNoThreads() {
        checkNoThreads(PURE);
    }

    private void checkNoThreads(String[] packages) {
        check(noClasses().that().resideInAnyPackage(packages).should().dependOnClassesThat(
                named("java.util.Timer", "java.util.concurrent.Executor", "java.util.concurrent.ExecutorService",
                        "java.util.concurrent.Executors", "java.util.concurrent.ScheduledExecutorService",
                        "java.util.concurrent.ThreadPoolExecutor", "java.util.concurrent.ForkJoinPool")));
        check(noClasses().that().resideInAnyPackage(packages).should().callMethodWhere(named("starts of threads",
                call -> isOwner(call.getTarget(), "java.lang.Thread")
                        && !call.getTarget().getName().equals("currentThread"))));
    }

    @Test
    void pureCodeHasNoClockOfItsOwn() {
        checkNoClock(PURE);
    }

    private void checkNoClock(String[] packages) {
        check(noClasses().that().resideInAnyPackage(packages).should().callMethod(System.class, "nanoTime")
                .orShould().callMethod(System.class, "currentTimeMillis")
                .orShould().callMethod(Instant.class, "now")
                .orShould().callMethod(InstantSource.class, "system")
                .orShould().dependOnClassesThat().belongToAnyOf(Clock.class));
    }

    @Test
    void pureCodeHasNoRandomnessOfItsOwn() {
        check(noClasses().that().resideInAnyPackage(PURE).should().dependOnClassesThat()
                .belongToAnyOf(SecureRandom.class, ThreadLocalRandom.class, Random.class)
                .orShould().callMethod(UUID.class, "randomUUID").orShould().callMethod(Math.class, "random"));
    }

    @Test
    void nothingStaticEverChanges() {
        check(fields().that().areStatic().and(are(written())).should().beFinal());
        check(noFields().that(are(written())).and().haveModifier(STATIC).should()
                .haveRawType(resideInAnyPackage("java.util.concurrent..")
                        .and(DescribedPredicate.not(named("java.util.concurrent.TimeUnit")))));
    }

    @Test
    void absenceIsNullNotAnOptionalField() {
        check(noFields().should().haveRawType(Optional.class));
    }

    @Test
    void recordsHaveNoArrays() {
        check(noFields().that(are(written())).and().doNotHaveModifier(STATIC).and(are(ofRecords())).should()
                .haveRawType(DescribedPredicate.describe("an array", JavaClass::isArray)));
    }

    @Test
    void onlyTheProgramItselfUsesStandardStreams() {
        // The library's shutdown hook runs when no logging does.
        check(noClasses().that().doNotHaveFullyQualifiedName(Main.class.getName()).and()
                .doNotHaveSimpleName("MeshHost").should()
                .accessField(System.class, "out").orShould().accessField(System.class, "err")
                .orShould().callMethod(System.class, "exit", int.class));
    }

    private void check(ArchRule rule) {
        rule.allowEmptyShould(true).check(CLASSES);
    }

    private static DescribedPredicate<JavaField> written() {
        return DescribedPredicate.describe("written by us",
                field -> !field.getModifiers().contains(SYNTHETIC) && !field.getName().startsWith("$"));
    }

    private static DescribedPredicate<JavaField> ofRecords() {
        return DescribedPredicate.describe("of records", field -> field.getOwner().isRecord());
    }

    private static DescribedPredicate<JavaClass> named(String... names) {
        Set<String> all = Set.of(names);
        return DescribedPredicate.describe("named " + all, type -> all.contains(type.getName()));
    }

    private static <A extends JavaAccess<?>> DescribedPredicate<A> named(String description,
            Predicate<A> predicate) {
        return DescribedPredicate.describe(description, predicate);
    }

    private static boolean isOwner(AccessTarget target, String name) {
        return target.getOwner().getName().equals(name);
    }
}
