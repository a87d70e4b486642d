package io.meshd.identity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.meshd.testing.Property;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PublicKeyTextTest {
    /** The second key of IdentityTest; {@code ssh-keygen -l} reads this line and prints the fingerprint below. */
    private static final String LINE = "ssh-ed25519 "
            + "AAAAC3NzaC1lZDI1NTE5AAAAIAOhB7/zzhC+HXDdGOdLwJln5NYwm6UNXx3chmQSVTG4 alpha node";
    private static final OpenSshKey KEY = OpenSshKey.parse(LINE).orThrow();

    @Test
    void readsAndWritesOpenSshLines() {
        assertThat(KEY.key().fingerprint()).isEqualTo("SHA256:lbmsoA0yIEcEiVDRnMWuzm+nV+3ZEEpVIURqFoeSspg");
        assertThat(KEY.comment()).isEqualTo("alpha node");
        assertThat(KEY.line()).isEqualTo(LINE);
        assertThat(OpenSshKey.parse("  " + LINE.replace(" A", "\t A") + " \t")).isEqualTo(Parsed.valid(KEY));
        OpenSshKey bare = new OpenSshKey(KEY.key(), "");
        assertThat(OpenSshKey.parse(bare.line())).isEqualTo(Parsed.valid(bare));
    }

    @Test
    void theBlobHoldsExactlyTheKey() {
        byte[] blob = Base64.getDecoder().decode(LINE.split(" ", 3)[1]);
        for (int at = 0; at < 19; at++) {
            byte[] changed = blob.clone();
            changed[at]++;
            assertThat(OpenSshKey.parse("ssh-ed25519 " + Base64Text.encode(changed))).as("byte %d", at)
                    .isInstanceOf(Parsed.Invalid.class);
        }
        byte[] longer = Arrays.copyOf(blob, blob.length + 3);
        assertThat(OpenSshKey.parse("ssh-ed25519 " + Base64Text.encode(longer))).isInstanceOf(Parsed.Invalid.class);
    }

    @Test
    void otherLinesAreRefusedWithWhatWasExpected() {
        assertThat(OpenSshKey.parse("ssh-rsa AAAAB3NzaC1yc2E= x"))
                .isEqualTo(Parsed.invalid("keys of type ssh-rsa cannot be used; expected ssh-ed25519"));
        assertThat(OpenSshKey.parse("ssh-ed25519")).isEqualTo(
                Parsed.invalid("the key after ssh-ed25519 is missing"));
        assertThat(OpenSshKey.parse("")).isEqualTo(Parsed.invalid("expected a line that begins with ssh-ed25519"));
        assertThat(OpenSshKey.parse("-----BEGIN OPENSSH PRIVATE KEY-----")).isEqualTo(
                Parsed.invalid("this is a private key; expected the line of its .pub file"));
        assertThat(OpenSshKey.parse(LINE + "\u0007")).isInstanceOf(Parsed.Invalid.class);
        assertThat(OpenSshKey.parse(LINE + "\n")).isInstanceOf(Parsed.Invalid.class);
        assertThatIllegalArgumentException().isThrownBy(() -> new OpenSshKey(KEY.key(), "a\nb"));
        assertThatIllegalArgumentException().isThrownBy(() -> new OpenSshKey(KEY.key(), " a"));
    }

    @Test
    void recognisesEachForm() {
        assertRecognised(LINE, PublicKeyText.Form.OPENSSH, "alpha node");
        assertRecognised("# a comment\r\n\r\n" + LINE + "\r\n", PublicKeyText.Form.OPENSSH, "alpha node");
        assertRecognised(KEY.key().base64(), PublicKeyText.Form.BASE64, "");
        assertRecognised(" " + KEY.key().peerId() + "\n", PublicKeyText.Form.PEER_ID, "");
    }

    @ParameterizedTest
    @ValueSource(strings = {"\"%s\"", "'%s'", "`%s`", "\u201c%s\u201d", "\u201e%s\u201c", "<%s>", "alpha$ %s",
            "root@alpha:~# %s", "[me@alpha ~]$ %s", "alpha$ sudo meshd export\n%s\n", " \"%s\"\r\n"})
    void takesWhatWasCopiedAlong(String form) {
        assertRecognised(form.formatted(LINE), PublicKeyText.Form.OPENSSH, "alpha node");
    }

    @Test
    void aKeyThatIsACommentIsNone() {
        assertRefused("# " + LINE, "expected one key, not 0 lines");
        assertRecognised("# ssh-ed25519 AAAA old\n" + LINE, PublicKeyText.Form.OPENSSH, "alpha node");
    }

    @Test
    void takesTheBase64OfAnOpenSshKeyAlone() {
        assertRecognised(LINE.split(" ", -1)[1], PublicKeyText.Form.OPENSSH, "");
    }

    @Test
    void namesWhatIsTakenForAKey() {
        assertRefused("256 " + KEY.key().fingerprint() + " me@alpha (ED25519)", "this is a fingerprint, not a key");
        assertRefused("meshd://AZ", "this is an invitation, not a key");
        assertRefused("0a".repeat(32), "this key is in hexadecimal");
        assertRefused(LINE + "\n" + LINE + "2", "expected one key, not 2 lines: give a single line");
    }

    private static void assertRecognised(String text, PublicKeyText.Form form, String comment) {
        assertThat(PublicKeyText.parse(text)).isEqualTo(new PublicKeyText.Recognised(KEY.key(), form, comment));
    }

    @Test
    void saysWhatWasExpected() {
        assertRefused("", "expected one key, not 0 lines");
        assertRefused(LINE + "\n" + LINE + "2", "expected one key, not 2 lines");
        assertRefused("-----BEGIN OPENSSH PRIVATE KEY-----\nxyz\n", "this is a private key");
        assertRefused("alpha", "expected \"ssh-ed25519 <base64> <name>\", base64 of 32 bytes, or a peer_id");
        assertRefused(KEY.key().fingerprint(), "this is a fingerprint, not a key");
        assertRefused("ssh-rsa AAAA x", "keys of type ssh-rsa cannot be used");
        assertRefused("wireguard-x25519 AAAA x",
                "this is the key of a WireGuard device: use `meshd peer add");
        // Most WireGuard keys are not valid Ed25519 keys, such as this one.
        assertRefused(RandomInputs.key(3).tunnelKey().base64(),
                "this is not the key of a meshd host; for a WireGuard device"
                        + " use `meshd peer add NAME --wireguard KEY`");
    }

    /** Keys of other programs, as their documents show them. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
            "-----BEGIN PUBLIC KEY----- | this is a public key in another format",
            "---- BEGIN SSH2 PUBLIC KEY ---- | this is a public key in another format",
            "-----BEGIN PRIVATE KEY----- | this is a private key",
            "-----BEGIN CERTIFICATE----- | this is not a key",
            "PuTTY-User-Key-File-3: ssh-ed25519 | this is a private key of PuTTY",
            "alpha.example ssh-ed25519 AAAA | this is a line of ssh-keyscan or known_hosts",
            "beta ssh-rsa AAAA | this is a line of ssh-keyscan or known_hosts",
            "[192.0.2.1]:2222,2001:db8::1 ecdsa-sha2-nistp256 AAAA | this is a line of ssh-keyscan or known_hosts",
            "@cert-authority *.example ssh-rsa AAAA | this is a line of ssh-keyscan or known_hosts"})
    void namesWhatOtherProgramsWrite(String line, String beginning) {
        assertRefused("# a comment\n" + line + "\nMCowBQYDK2VwAyEA\n", beginning);
        assertThat(AuthorizedKey.parse("b", line)).isInstanceOfSatisfying(Parsed.Invalid.class,
                invalid -> assertThat(invalid.message()).startsWith("line 1: " + beginning));
    }

    @Test
    void takesWhatPastingDoesToAKey() {
        String peerId = KEY.key().peerId();
        assertRecognised(peerId.toUpperCase(Locale.ROOT), PublicKeyText.Form.PEER_ID, "");
        assertRecognised("\ufeff\u00a0" + peerId + "\u200b\r\n", PublicKeyText.Form.PEER_ID, "");
        assertRecognised(LINE.replace(" ", "\u00a0").replace("alpha\u00a0", "alpha "), PublicKeyText.Form.OPENSSH,
                "alpha node");
        assertRecognised("Ssh-ed25519" + LINE.substring(11), PublicKeyText.Form.OPENSSH, "alpha node");
        for (int at = 38; at < 80; at++) {
            assertRecognised(LINE.substring(0, at) + " \n  " + LINE.substring(at), PublicKeyText.Form.OPENSSH,
                    "alpha node");
        }
        assertRecognised(LINE.replace("ssh-ed25519 ", "ssh-ed25519\n"), PublicKeyText.Form.OPENSSH, "alpha node");
        assertRefused(LINE.substring(0, 79) + "\n", "expected 68 characters of base64");
    }

    @Test
    void weakKeysAreRefusedInEveryForm() {
        PublicKey weak = PublicKey.of(new byte[32]);
        for (String text : List.of(weak.peerId(), new OpenSshKey(weak, "x").line())) {
            assertRefused(text, "the key has small order");
        }
    }

    private static void assertRefused(String text, String beginning) {
        assertThat(PublicKeyText.parse(text)).isInstanceOfSatisfying(PublicKeyText.Refused.class,
                refused -> assertThat(refused.message()).startsWith(beginning));
    }

    @Test
    void survivesMutation() {
        List<String> originals = List.of(LINE, KEY.key().base64(), KEY.key().peerId());
        Property.forAll(3_000, random -> {
            String mutated = RandomInputs.mutated(random, originals.get(random.nextInt(originals.size())));
            if (PublicKeyText.parse(mutated) instanceof PublicKeyText.Recognised(var key, var _, var comment)) {
                OpenSshKey written = new OpenSshKey(key, comment);
                assertThat(OpenSshKey.parse(written.line())).isEqualTo(Parsed.valid(written));
            }
        });
    }
}
