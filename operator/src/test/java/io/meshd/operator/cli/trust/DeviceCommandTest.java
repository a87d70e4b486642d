package io.meshd.operator.cli.trust;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.zxing.BinaryBitmap;
import com.google.zxing.DecodeHintType;
import com.google.zxing.RGBLuminanceSource;
import com.google.zxing.common.HybridBinarizer;
import com.google.zxing.qrcode.QRCodeReader;
import io.meshd.config.ConfigLoader;
import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.Home;
import io.meshd.identity.Identity;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.TunnelPrivateKey;
import io.meshd.operator.cli.Shell;
import io.meshd.operator.cli.common.NodeRunner;
import io.meshd.testing.TestSeeds;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** Tests configurations and QR codes of stock WireGuard devices, without a daemon. */
final class DeviceCommandTest {
    private static final String OTHER = Identity.generate(new SplittableRandom(5)).publicKey().peerId();
    private static final String KEY = Identity.generate(new SplittableRandom(6)).publicKey().tunnelKey().base64();
    private static final String SGR = "\u001b\\[[0-9;]*m";
    private static final int MODULE_PIXELS = 4;
    /** Width of the terminal's margin around the code. */
    private static final int MARGIN_MODULES = 6;
    private static final int BLACK = 0xff00_0000;
    private static final int WHITE = 0xffff_ffff;

    @TempDir
    private Path directory;
    private Shell shell;

    @BeforeEach
    void start() throws Exception {
        shell = new Shell(directory);
        configure("[tun]\naddress = \"10.42.1.1\"\n");
        shell.run("identity", "init").done();
    }

    private void configure(String more) throws Exception {
        Files.createDirectories(directory.resolve("home"));
        Path file = Files.writeString(directory.resolve("home/meshd.toml"), "[node]\nname = \"alpha\"\n" + more);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
    }

    private static String value(String config, String key) {
        return config.lines().filter(line -> line.startsWith(key + " = ")).findFirst().orElseThrow()
                .substring(key.length() + 3);
    }

    @ParameterizedTest
    @CsvSource({"peer add phone", "peer config router"})
    void configurationBeforeTheFirstStartHasTheKeyAndAddressesThatTheHostKeeps(String command) throws Exception {
        configure("");
        shell.run("peer", "add", "router", "--wireguard", KEY, "--prefix", "10.42.9.9/32").done();
        Files.delete(shell.home().identity());

        String config = shell.run((command + " --dns").split(" ", -1)).done().out();

        JsonNode own = shell.run("identity", "show", "--json").done().json();
        assertThat(value(config, "PublicKey")).isEqualTo(own.get("wireguard_public_key").asString());
        assertThat(value(config, "DNS")).startsWith(own.get("addresses").get(0).asString() + ",");
    }

    @ParameterizedTest
    @CsvSource({"tablet", "tablet --json", "phone --new-key", "tablet --out file/x.conf",
            "phone --new-key --out file/x.conf"})
    void nothingChangesIfThePrivateKeyCannotBeDelivered(String words) throws Exception {
        shell.run("peer", "add", "phone").done();
        Path trust = shell.home().operatorTrust();
        String phone = Files.readString(trust.resolve("phone.pub"));
        Files.createFile(directory.resolve("file"));

        Shell.Outcome outcome = shell.withClosedOutput().run(("peer add " + words).split(" ", -1));

        assertThat(outcome.status()).isOne();
        assertThat(outcome.err()).contains("nothing has changed").doesNotContain("added");
        assertThat(trust.resolve("tablet.pub")).doesNotExist();
        assertThat(trust.resolve("phone.pub")).hasContent(phone);
        shell.run("peer", "add", "tablet", "--out", "x.conf").done();
    }

    @Test
    void discardedOutputIsRefusedOnlyIfItHasTheOnlyCopyOfAPrivateKey() throws Exception {
        shell.withDiscardedOutput().run("peer", "add", "phone", "--out", "phone.conf").done();
        shell.run("peer", "add", "laptop", "--json", "--out", "laptop.conf").done();
        assertThat(directory.resolve("laptop.conf")).content().contains("PrivateKey");
        shell.run("peer", "add", "phone", "--persistent-keepalive", "25").done();
        shell.run("peer", "add", "router", "--wireguard", "VHsFdLKUN2l2nRr1Ugnj+Ep4iQ2dVB4G1RQIfJElXRQ=").done();
        Path trust = shell.home().operatorTrust();
        String phone = Files.readString(trust.resolve("phone.pub"));

        for (String words : List.of("tablet", "tablet --json", "tablet --wireguard new", "phone --new-key")) {
            Shell.Outcome outcome = shell.run(("peer add " + words).split(" "));
            assertThat(outcome.status()).isOne();
            assertThat(outcome.err()).contains("nothing has changed", "/dev/null", "--out FILE");
        }

        assertThat(trust.resolve("tablet.pub")).doesNotExist();
        assertThat(trust.resolve("phone.pub")).hasContent(phone);
    }

    @Test
    void newDeviceInAMeshWithRulesIsToldWhatItReaches() throws Exception {
        configure("[gateway]\nforward = [\"192.168.7.0/24\"]\n");
        assertThat(shell.run("peer", "add", "phone").done().err()).doesNotContain("until an administrator");
        AtomicFile.write(shell.home().hasRules(), "", Access.SECRET);

        assertThat(shell.run("peer", "add", "tablet").done().err()).contains(
                "until an administrator admits tablet, the mesh's rules do not apply to it on this host",
                "this host, its other devices, the network 192.168.7.0/24, on all ports");
    }

    @Test
    void newDeviceGetsKeysAndAFreeAddressOfThisNodesPrefix() throws Exception {
        Shell.Outcome first = shell.run("peer", "add", "phone", "--wireguard", "new", "--node-endpoint",
                "vpn.example:51821").done();
        String second = shell.run("peer", "add", "tablet", "--wireguard", "new", "--node-endpoint", "vpn.example:51821")
                .done().out();

        String config = first.out();
        assertThat(value(config, "Address")).startsWith("10.42.1.2/32, fd99:6d67:");
        assertThat(value(second, "Address")).startsWith("10.42.1.3/32, fd99:6d67:");
        assertThat(value(config, "Endpoint")).isEqualTo("vpn.example:51821");
        assertThat(value(config, "PersistentKeepalive")).isEqualTo("25");
        assertThat(value(config, "MTU")).isEqualTo("1420");
        assertThat(value(config, "AllowedIPs")).isEqualTo("10.42.1.0/24, 10.99.0.0/16, fd99:6d67::/64");
        assertThat(value(config, "PublicKey")).isEqualTo(
                shell.run("identity", "show", "--json").json().path("wireguard_public_key").asString());
        TunnelPrivateKey key = TunnelPrivateKey.of(Base64.getDecoder().decode(value(config, "PrivateKey")));
        Path file = directory.resolve("home/authorized_keys/phone.pub");
        assertThat(Files.readString(file)).contains("wireguard-x25519 " + key.publicKey().base64());
        assertThat(first.err()).contains("its private key is not stored");
    }

    @Test
    void deviceWithoutGivenKeyIsForwardedAndHasAddressesOfOneBlock() throws Exception {
        configure("");
        Shell.Outcome first = shell.run("peer", "add", "phone", "--node-endpoint", "a.b:1").done();
        String second = shell.run("peer", "add", "tablet", "--node-endpoint", "a.b:1").done().out();

        assertThat(value(first.out(), "Address")).matches("10\\.99\\.0\\.\\d+/32, fd99:6d67::[0-9a-f]+/128");
        assertThat(Files.readString(directory.resolve("home/authorized_keys/phone.pub"))).contains(",forward ");
        assertThat(first.err()).contains("run on an administrator of the mesh, or else on each host: "
                + "meshd approve alpha").doesNotContain("meshd trust");
        assertThat(Prefix.around(address(first.out()), 28)).isEqualTo(Prefix.around(address(second), 28));
        assertThat(address(first.out())).isNotEqualTo(address(second));
        assertThat(shell.run("untrust", "phone").done().err())
                .containsPattern("meshd peer add phone --wireguard \\S+ .*--forward");
    }

    private String add(String name, String... options) {
        return shell.run(Stream.concat(Stream.of("peer", "add", name, "--node-endpoint", "a.b:1"), Stream.of(options))
                .toArray(String[]::new)).done().out();
    }

    @Test
    void appGetsANameServerAndASmallMtuAndARouterDoesNot() {
        String phone = add("phone");
        assertThat(value(phone, "DNS")).matches("10\\.42\\.1\\.1, fd99:\\S+, mesh");
        assertThat(shell.run("peer", "config", "phone").done().out()).contains("MTU = 1280", value(phone, "DNS"));
        shell.run("peer", "add", "router", "--wireguard", KEY, "--prefix", "10.77.0.2/32", "--forward").done();
        assertThat(shell.run("peer", "config", "router").done().out()).contains("MTU = 1420").doesNotContain("DNS");
        assertThat(value(shell.run("peer", "config", "router", "--dns").done().out(), "DNS"))
                .isEqualTo("10.42.1.1, mesh");
        assertThat(shell.run("peer", "config", "router").done().out()).as("stored for the daemon").contains("DNS =");
    }

    @Test
    void nameServerIsLeftOutWhereItWouldNotAnswer() throws Exception {
        assertThat(add("one", "--no-dns")).doesNotContain("DNS =");
        assertThat(add("two", "--allowed-ips", "192.168.7.0/24")).doesNotContain("DNS =");
        assertThat(add("three", "--accept", "tcp/22")).as("queries need no port rule").contains("DNS =");
        configure("[names]\nenabled = false\n");
        assertThat(add("four")).doesNotContain("DNS =");
    }

    @Test
    void newKeyAndNewNameKeepAllElse() throws Exception {
        Path secret = Files.writeString(directory.resolve("secret"), KEY);
        Files.setPosixFilePermissions(secret, PosixFilePermissions.fromString("rw-------"));
        String first = add("phone", "--no-dns", "--allowed-ips", "10.42.0.0/16", "--accept", "udp", "--preshared-key",
                secret.toString());
        shell.run("rename", "phone", "mobile").done();
        add("phone");
        assertThat(shell.run("rename", "phone", "mobile").failed(1)).contains("already used");
        String second = add("mobile", "--new-key");
        assertThat(DevicePlan.bare(second)).doesNotContain(value(first, "PrivateKey"))
                .isEqualTo(DevicePlan.bare(first).replace(value(first, "PrivateKey"), value(second, "PrivateKey")));
        assertThat(directory.resolve("home/authorized_keys/mobile.pub")).content().contains("accept=\"udp\"");
        assertThat(value(add("mobile", "--new-key", "--allowed-ips", "mesh"), "AllowedIPs")).contains("10.99.0.0/16");
    }

    @Test
    void deviceIsNotAddedWithoutWhatItsOptionsPromise() {
        assertThat(shell.run("peer", "add", "phone", "--expires", "1d").failed(1)).contains("need the daemon");
        assertThat(shell.run("peer", "add", "phone", "--exit").failed(1)).contains("no exit node");
        assertThat(shell.run("peer", "add", "phone", "--new-key").failed(1)).contains("there is no device phone");
        assertThat(shell.run("peer", "add", "phone", "--allowed-ips", "x").failed(2)).contains("--allowed-ips");
        assertThat(shell.run("peer", "add", "phone", "--via", "beta", "--qr").failed(2)).contains("give it on beta");
        assertThat(directory.resolve("home/authorized_keys/phone.pub")).doesNotExist();
    }

    private static IpAddress address(String config) {
        return IpAddress.parse(value(config, "Address").split("/", 2)[0]).orThrow();
    }

    @Test
    void terminalShowsTheCodeWithoutAnOption() {
        assertThat(shell.run("peer", "add", "phone", "--node-endpoint", "a.b:1").done().out()).contains("PrivateKey")
                .doesNotContain("\u2588");
        assertThat(shell.atTerminal().run("peer", "add", "tablet", "--node-endpoint", "a.b:1").done().out())
                .contains("PrivateKey", "\u2588");
    }

    @Test
    void deviceThatExistsKeepsItsKeyAndIsForwardedOnlyOnRequest() throws Exception {
        shell.run("peer", "add", "phone", "--wireguard", KEY, "--prefix", "10.77.0.2/32", "--accept", "tcp/22").done();
        Path file = directory.resolve("home/authorized_keys/phone.pub");
        String before = Files.readString(file);

        assertThat(shell.run("peer", "add", "phone").done().err()).contains("add --forward");
        assertThat(Files.readString(file)).isEqualTo(before);
        assertThat(shell.run("peer", "add", "phone", "--forward").done().out())
                .contains("phone exists already, and keeps its key");

        assertThat(before).doesNotContain("forward");
        assertThat(Files.readString(file).replace(",forward ", " ")).isEqualTo(before);
        shell.run("peer", "add", "phone", "--wireguard", KEY).done();
        assertThat(file).content().contains("forward");
        assertThat(shell.run("peer", "add", "phone", "--qr").failed(2)).contains("phone exists and keeps its key",
                "add --new-key");
    }

    @Test
    @Tag("long")
    void fiftyDevicesFitAndTooManyPrefixesAreRefused() throws Exception {
        configure("");
        for (int i = 0; i < 50; i++) {
            shell.run("peer", "add", "phone" + i, "--node-endpoint", "a.b:1").done();
        }
        for (int i = 0; i < 6; i++) {
            shell.run("peer", "add", "router" + i, "--prefix", "10.77." + i + ".0/24", "--node-endpoint", "a.b:1")
                    .done();
        }

        assertThat(shell.run("peer", "add", "nas", "--prefix", "10.78.0.0/24").failed(1))
                .contains("at most 16 prefixes", "add it on another host");
        assertThat(directory.resolve("home/authorized_keys/nas.pub")).doesNotExist();
    }

    /** A host in these networks. */
    private record Host(List<Prefix> networks) implements NodeRunner {
        private static Host in(String... networks) {
            return new Host(Stream.of(networks).map(network -> Prefix.parse(network).orThrow()).toList());
        }

        @Override
        public void run(Home home, ConfigLoader config, Consumer<String> ready) {
            throw new AssertionError("no daemon is started");
        }

        @Override
        public List<Prefix> hostNetworks(Collection<IpAddress> own) {
            return networks;
        }
    }

    private String addressOfNewDevice() {
        return value(shell.run("peer", "add", "phone", "--wireguard", "new", "--node-endpoint", "a.b:1").done().out(),
                "Address");
    }

    /** The first address of a LAN is usually that of its router. */
    @Test
    void newDeviceGetsNoAddressOfALanThatTheNodeShares() throws Exception {
        configure("prefixes = [\"10.99.0.1/32\", \"192.168.50.0/24\"]\n");
        shell.running(Host.in("192.168.50.0/24", "192.168.50.1/32"));

        assertThat(addressOfNewDevice()).startsWith("10.99.").contains(", fd99:6d67:");
    }

    @Test
    void defaultRoutesTakeNoAddressFromDevices() throws Exception {
        configure("prefixes = [\"10.99.0.1/32\", \"0.0.0.0/0\"]\n");
        shell.run("trust", OTHER, "--name", "gate", "--prefix", "::/0").done();

        assertThat(addressOfNewDevice()).startsWith("10.99.").contains(", fd99:6d67:");
    }

    /** The daemon can be the name server of its host. */
    @Test
    void nameServerAtTheNodesOwnAddressTakesNoPrefixFromDevices() {
        shell.running(Host.in("10.42.1.1/32", "192.168.50.0/24"));

        assertThat(addressOfNewDevice()).startsWith("10.42.1.2/32, ");
    }

    @Test
    void privateKeyIsWrittenNowhere() throws Exception {
        String config = shell.run("peer", "add", "phone", "--wireguard", "new", "--node-endpoint", "vpn.example:1")
                .done().out();
        String secret = value(config, "PrivateKey");

        try (var files = Files.walk(directory)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                assertThat(Files.readString(file, StandardCharsets.ISO_8859_1)).as(file.toString())
                        .doesNotContain(secret);
            }
        }
        assertThat(shell.run("peer", "config", "phone", "--endpoint", "vpn.example:1").done().out())
                .doesNotContain(secret).contains("# PrivateKey = (put the private key of the device here)");
    }

    @Test
    void othersAreToldOfAddressesOutsideOfThisNodesPrefixOnly() throws Exception {
        Shell.Outcome inside = shell.run("peer", "add", "phone", "--wireguard", "new", "--prefix", "10.42.1.9/32",
                "--node-endpoint", "vpn.example:1").done();
        Shell.Outcome outside = shell.run("peer", "add", "router", "--wireguard", "new", "--prefix", "10.77.0.2/32",
                "--prefix", "192.168.7.0/24", "--node-endpoint", "vpn.example:1").done();

        assertThat(inside.err()).doesNotContain("meshd trust");
        String id = shell.run("identity", "show", "--json").json().path("peer_id").asString();
        assertThat(outside.err())
                .contains("other hosts can reach router when they grant its addresses to this host; "
                        + "run there: meshd trust " + id + " --name alpha --prefix 10.42.1.0/24 --prefix fd99:6d67:")
                .contains(" --prefix 10.77.0.2/32 --prefix 192.168.7.0/24");
        assertThat(value(outside.out(), "Address")).isEqualTo("10.77.0.2/32");
    }

    @Test
    void othersAreToldWhichAddressesNeedNoChange() {
        String told = shell.run("peer", "add", "phone", "--wireguard", "new", "--node-endpoint", "a.b:1").done().err();

        assertThat(told).contains("other hosts can reach phone at 10.42.1.2/32 without a change. To reach it at "
                + "fd99:6d67:", "/128 too, run there: meshd trust ");
    }

    @Test
    void othersAreNotToldToSendEverythingThroughAnExitNode() throws Exception {
        configure("prefixes = [\"10.99.0.1/32\", \"0.0.0.0/0\"]\n");

        assertThat(shell.run("peer", "add", "phone", "--wireguard", "new", "--node-endpoint", "a.b:1").done().err())
                .containsPattern("run there: meshd trust .* --prefix 10\\.99\\.0\\.1/32 .* --prefix 10\\.99\\.")
                .doesNotContain("0.0.0.0/0");
    }

    @Test
    void configurationIsPrintedAgainAndGrowsWithTrust() throws Exception {
        String before = shell.run("peer", "add", "phone", "--wireguard", "new", "--node-endpoint", "vpn.example:1")
                .done().out();
        shell.run("trust", OTHER, "--name", "beta", "--prefix", "10.50.0.0/16").done();
        Path keyFile = Files.writeString(directory.resolve("phone.key"), value(before, "PrivateKey") + "\n");
        Files.setPosixFilePermissions(keyFile, PosixFilePermissions.fromString("rw-------"));

        String config = shell.run("peer", "config", "phone", "--endpoint", "vpn.example:1", "--private-key",
                "phone.key").done().out();

        assertThat(value(config, "PrivateKey")).isEqualTo(value(before, "PrivateKey"));
        assertThat(value(config, "AllowedIPs")).isEqualTo("10.42.1.0/24, 10.50.0.0/16, 10.99.0.0/16, fd99:6d67::/64");
        assertThat(value(shell.run("peer", "config", "phone", "--endpoint", "[2001:db8::1]:7", "--allowed-ips",
                "0.0.0.0/0, ::/0").done().out(), "AllowedIPs")).isEqualTo("0.0.0.0/0, ::/0");
    }

    @Test
    void presharedKeyStandsInTheConfiguration() throws Exception {
        String secret = Base64.getEncoder().encodeToString(new byte[]{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15,
                16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30, 31, 32});
        Path file = Files.writeString(directory.resolve("psk"), secret);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        shell.run("peer", "add", "phone", "--wireguard", "new", "--preshared-key", "psk", "--node-endpoint", "a.b:1")
                .done();

        assertThat(value(shell.run("peer", "config", "phone", "--endpoint", "a.b:1").done().out(), "PresharedKey"))
                .isEqualTo(secret);
    }

    @ParameterizedTest
    @CsvSource({"true, auto", "false, auto", "true, never"})
    void qrCodeIsReadFromATerminalAsTheConfigurationWithoutItsComments(boolean isDark, String colours)
            throws Exception {
        String out = shell.run("--color", colours, "peer", "add", "phone", "--wireguard", "new", "--qr",
                "--node-endpoint", "vpn.example:1").done().out();
        List<String> drawn = out.lines().filter(line -> line.contains("\u2588")).toList();
        String config = out.lines().filter(line -> !line.contains("\u2588")).reduce("", (a, b) -> a + b + "\n");

        assertThat(out.contains("\u001b")).isEqualTo(colours.equals("auto"));
        assertThat(drawn.getFirst().replaceAll(SGR, "").length()).as("columns").isLessThanOrEqualTo(80);
        assertThat(decode(drawn, isDark)).isEqualTo(DevicePlan.bare(config)).contains("PrivateKey = ", "[Peer]");
    }

    /** With the usual mask pattern, the tenth of these codes could not be read. */
    @Test
    void qrCodeIsReadWhateverTheKeys() throws Exception {
        SplittableRandom random = TestSeeds.random(1);
        for (int i = 0; i < 10; i++) {
            byte[] keys = new byte[96];
            random.nextBytes(keys);
            String text = "[Interface]\nPrivateKey = " + Base64.getEncoder().encodeToString(keys) + "\n".repeat(150);
            assertThat(decode(QrText.of(text).lines().toList(), true)).isEqualTo(text);
        }
    }

    /** Reads the code from the colours that a camera would see on a terminal, which has two colours here. */
    private static String decode(List<String> lines, boolean isDark) throws Exception {
        int columns = lines.getFirst().replaceAll(SGR, "").length() + 2 * MARGIN_MODULES;
        int width = columns * MODULE_PIXELS;
        int[] pixels = new int[width * (lines.size() * 2 + 2 * MARGIN_MODULES) * MODULE_PIXELS];
        Arrays.fill(pixels, isDark ? BLACK : WHITE);
        for (int y = 0; y < lines.size() * 2 * MODULE_PIXELS; y++) {
            int row = y / MODULE_PIXELS;
            String line = lines.get(row / 2);
            boolean isColoured = line.startsWith("\u001b[38;5;231;48;5;16m") && line.endsWith("\u001b[0m");
            String blocks = line.replaceAll(SGR, "");
            for (int x = 0; x < blocks.length() * MODULE_PIXELS; x++) {
                char block = blocks.charAt(x / MODULE_PIXELS);
                boolean isInk = block == '\u2588' || block == (row % 2 == 0 ? '\u2580' : '\u2584');
                int at = (y + MARGIN_MODULES * MODULE_PIXELS) * width + x + MARGIN_MODULES * MODULE_PIXELS;
                pixels[at] = isInk == (isColoured || isDark) ? WHITE : BLACK;
            }
        }
        return new QRCodeReader().decode(
                new BinaryBitmap(new HybridBinarizer(new RGBLuminanceSource(width, pixels.length / width, pixels))),
                Map.of(DecodeHintType.TRY_HARDER, true)).getText();
    }

    @Test
    void fileIsForItsOwnerOnly() throws Exception {
        Shell.Outcome outcome = shell.run("peer", "add", "phone", "--wireguard", "new", "--out", "phone.conf",
                "--node-endpoint", "vpn.example:1").done();

        Path file = directory.resolve("phone.conf");
        assertThat(outcome.out()).isEqualTo("written to " + file + "\n");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file))).isEqualTo("rw-------");
        assertThat(Files.readString(file)).startsWith("# phone, a device of the meshd host alpha\n[Interface]\n");
    }

    @Test
    void jsonHasTheConfiguration() throws Exception {
        var added = shell.run("peer", "add", "phone", "--wireguard", "new", "--json", "--node-endpoint", "a.b:1").done()
                .json();
        var again = shell.run("peer", "config", "phone", "--json", "--endpoint", "a.b:1").done().json();

        assertThat(added.path("config").asString()).contains("PrivateKey = ");
        assertThat(added.path("peer_id").isNull()).isTrue();
        assertThat(Prefix.parse(added.path("prefixes").get(0).asString()).orThrow()).hasToString("10.42.1.2/32");
        assertThat(again.path("config").asString()).contains("Endpoint = a.b:1");
        assertThat(again.path("name").asString()).isEqualTo("phone");
    }

    @Test
    void mistakesAreNamed() throws Exception {
        shell.run("peer", "add", "phone", "--wireguard", "new", "--node-endpoint", "a.b:1").done();
        shell.run("trust", OTHER, "--name", "beta").done();
        Path file = Files.writeString(directory.resolve("other.key"),
                Base64.getEncoder().encodeToString(new byte[32]));
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));

        assertThat(shell.run("peer", "config", "phon").failed(1)).contains("there is no device phon", "phone");
        assertThat(shell.run("peer", "config", "beta").failed(1)).contains("beta is a meshd host");
        assertThat(shell.run("peer", "config", "phone", "--private-key", "other.key").failed(1))
                .contains("is not the private key of phone");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
        assertThat(shell.run("peer", "config", "phone", "--private-key", "other.key").failed(1))
                .startsWith("private key " + file + " can be read by others");
        assertThat(shell.run("peer", "config", "phone", "--endpoint", "nowhere").failed(2)).contains("--endpoint");
        assertThat(shell.run("peer", "config", "phone", "--allowed-ips", "10.0.0.0/33").failed(2))
                .contains("--allowed-ips");
        assertThat(shell.run("peer", "add", "tv", "--wireguard", KEY, "--qr").failed(2))
                .contains("--qr needs --wireguard new");
        assertThat(shell.run("peer", "add", "tv", "--wireguard", "new", "--prefix", "10.42.1.0/24").failed(2))
                .contains("belongs to this host");
    }
}
