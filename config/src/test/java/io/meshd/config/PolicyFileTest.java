package io.meshd.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.meshd.identity.Fault;
import io.meshd.identity.FileText;
import io.meshd.identity.Identity;
import io.meshd.identity.Parsed;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.policy.AccessChange;
import io.meshd.trust.policy.Parties;
import io.meshd.trust.policy.Party;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.PolicyEditor;
import io.meshd.trust.policy.PolicyText;
import io.meshd.trust.policy.PolicyWords;
import io.meshd.trust.policy.Ports;
import io.meshd.trust.policy.Reach;
import io.meshd.trust.policy.Statement;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PolicyFileTest {

    private static final String OFFICE = """
            default = "deny"

            [groups]
            servers = ["nas"]
            staff = ["anna", "bob"]

            [names]
            printer = ["192.168.50.30"]
            wiki = ["nas"]

            [forward]
            "corp.example" = ["192.168.50.1"]

            [[allow]]
            from = "staff"
            to = "wiki"
            ports = ["tcp/80", "tcp/443"]

            [[allow]]
            from = "anna"
            to = "internet"
            ports = ["all"]

            [[test]]
            from = "staff"
            to = "nas"
            allow = ["tcp/443"]
            deny = ["tcp/22"]
            """;

    private final SplittableRandom random = new SplittableRandom(1);
    private final Parties parties = new Parties(Stream.of("anna", "bob", "nas")
            .map(name -> Party.of(Party.Kind.HOST, name, Identity.generate(random).publicKey(), null)).toList(),
            List.of());
    private final Policy office = read(OFFICE, Policy.NONE).orThrow();

    private Parsed<Policy> read(String text, Policy present) {
        return switch (PolicyFile.read(text, present, parties, List.of(), "mesh")) {
            case Parsed.Valid(PolicyFile.Content content) -> Parsed.valid(content.policy());
            case Parsed.Invalid<PolicyFile.Content>(var faults) -> new Parsed.Invalid<>(faults);
        };
    }

    private String text(Policy policy) {
        return PolicyText.of(policy, parties, new PolicyWords(policy, parties, "mesh"));
    }

    @Test
    void whatIsShownIsReadAsItWas() {
        assertThat(text(office)).isEqualTo(OFFICE);
        assertThat(read(text(office), office).orThrow()).isEqualTo(office);
        assertThat(read(text(Policy.NONE), Policy.NONE).orThrow()).isEqualTo(Policy.NONE);
    }

    @Test
    void acceptsWhatPeopleWrite() {
        String written = OFFICE.replace("\"corp.example\"", "corp.example").replace("[\"nas\"]", "' NAS.mesh '")
                .replace("\"tcp/80\", \"tcp/443\"", "\"80/tcp, TCP:443\",")
                .replace("from = \"staff\"", "from = [\"group:staff\"] # all of them")
                .replace("default = \"deny\"", "");
        byte[] saved = ("\ufeff" + written.replace("\n", "\r\n")).getBytes(StandardCharsets.UTF_16LE);

        assertThat(read(FileText.of(saved).orThrow(), Policy.NONE).orThrow()).isEqualTo(office);
    }

    @Test
    void groupsAndNamesThatAFileLeavesOutStay() {
        Policy applied = read("[groups]\nstaff = [\"bob\"]\n", office).orThrow();

        assertThat(text(applied))
                .isEqualTo(OFFICE.substring(0, OFFICE.indexOf("\n[[allow]]")).replace("\"anna\", ", ""));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '\'', textBlock = """
            "bob"]           | "bobb"]          | 5  | did you mean "bob"
            to = "wiki"      | to = "wikki"     | 16 | did you mean "wiki"
            to = "wiki"      | to = wiki        | 16 | put text in double quotes
            to = "wiki"      | to = “wiki” | 16 | use straight quotation marks
            to = "wiki"      | dst = "wiki"     | 16 | unknown key dst; expected from, to, ports
            to = "wiki"      | to = "10.0.0.1/8"| 16 | has host bits set
            "tcp/80"         | 80               | 17 | write tcp/80 or udp/80
            "tcp/80"         | "tcp/70000"      | 17 | is not a port
            ports = ["all"]  | # none           | 19 | needs from, to, and ports
            from = "anna"    | from = "internet"| 20 | can only be a destination
            [[test]]         | [test]           | 24 | each beginning with [[test]]
            [names]          | [name]           | 7  | did you mean "names"
            servers =        | nas =            | 4  | is a host or device already
            "192.168.50.1"   | "127.0.0.53"     | 12 | at which all hosts reach
            "corp.example"   | "a.mesh"         | 12 | overlaps the domain of the mesh
            default = "deny" | '```toml'        | 1  | remove the lines with
            "deny"           | "allow"          | 1  | the rules have no effect
            """)
    void errorsNameLineAndCause(String right, String wrong, int line, String cause) {
        assertThat(read(OFFICE.replace(right, wrong), office)).isInstanceOfSatisfying(Parsed.Invalid.class, invalid -> {
            Fault first = (Fault) invalid.faults().getFirst();
            assertThat(first.message()).contains(cause);
            assertThat(first.line()).isEqualTo(line);
        });
    }

    @Test
    void refusesAnEmptyFileJsonAndTooManyRules() {
        String many = IntStream.range(0, 200).mapToObj(i -> "\"10.0.0." + i + "\"").toList().toString();

        assertThatThrownBy(() -> read("\n# nothing\n", office).orThrow()).hasMessageContaining("is empty");
        assertThatThrownBy(() -> read("// acls\n{\"acls\": []}", office).orThrow()).hasMessageContaining("found JSON");
        assertThatThrownBy(
                () -> read("[[allow]]\nports = \"all\"\nfrom = " + many + "\nto = " + many, office).orThrow())
                .hasMessageContaining("at most 16384");
    }

    @Test
    void damagedFilesAreRefusedOrShownAgain() {
        String letters = "[]\"'=,.{}#\n /:-0a\\";
        for (int i = 0; i < 1_500; i++) {
            StringBuilder text = new StringBuilder(OFFICE);
            int at = random.nextInt(text.length());
            text.replace(at, at + random.nextInt(4), "" + letters.charAt(random.nextInt(letters.length())));
            Policy policy = read(text.toString(), office).orNull();

            if (policy != null) {
                assertThat(read(text(policy), policy).orThrow()).as(text.toString()).isEqualTo(policy);
            }
        }
    }

    @Test
    void testsNameAPairThatFailsThem() throws DecisionRefused {
        PolicyEditor editor = new PolicyEditor(office, new PolicyWords(office, parties, "mesh"));
        Function<Policy, Stream<String>> failures = policy -> policy.all(Statement.Test.class).stream()
                .map(new Reach(policy, parties, Instant.EPOCH)::failure).filter(Objects::nonNull);

        assertThat(failures.apply(office)).isEmpty();
        assertThat(failures.apply(editor.allow("bob", "servers", "tcp/1-1024")))
                .containsOnly("bob reaches nas on tcp/22");
        assertThat(failures.apply(editor.addName("wiki", List.of("bob"))))
                .containsOnly("anna does not reach nas on tcp/443");
    }

    @Test
    void aChangeSaysWhoGainsAndWhoLoses() throws DecisionRefused {
        Policy moved = new PolicyEditor(office, new PolicyWords(office, parties, "mesh")).addName("wiki",
                List.of("bob"));
        Ports web = Ports.parse("tcp/80,tcp/443").orThrow();

        assertThat(AccessChange.between(office, moved, parties, Instant.EPOCH))
                .extracting(AccessChange::isGain, AccessChange::fromNames, AccessChange::toNames, AccessChange::ports)
                .containsOnly(
                        tuple(true, List.of("anna"), List.of("bob"), web),
                        tuple(false, List.of("anna"), List.of("nas"), web),
                        tuple(false, List.of("bob"), List.of("nas"), web));
    }
}
