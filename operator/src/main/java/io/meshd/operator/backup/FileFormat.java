package io.meshd.operator.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The formats in which a backup may arrive, recognised by their first bytes. */
enum FileFormat {
    GZIP("\\x1f\\x8b", ""),
    BZIP2("BZh[1-9]", ""),
    ZIP("PK(\\x03\\x04|\\x05\\x06)", ""),
    TAR(".{257}ustar|\\x00{512}", ""),
    XZ("\\xfd7zXZ", "it is compressed with xz. Run `xz -dc FILE | meshd restore -`"),
    ZSTD("\\x28\\xb5\\x2f\\xfd", "it is compressed with zstd. Run `zstd -dc FILE | meshd restore -`"),
    SEVEN_ZIP("7z\\xbc\\xaf", "it is a 7-Zip archive. Unpack it, and name the file or directory that it holds"),
    RAR("Rar!", "it is a RAR archive. Unpack it, and name the file or directory that it holds"),
    AGE("age-encryption|-----BEGIN AGE", "it is encrypted with age. Run `age -d FILE | meshd restore -`"),
    OPENPGP("-----BEGIN PGP|\\x8c\\x0d\\x04|\\x84.\\x03|\\x85..\\x03",
            "it is encrypted with OpenPGP. Run `gpg -d FILE | meshd restore -`"),
    OPENSSL("Salted__", "it is encrypted with `openssl enc`. Decrypt it first"),
    /** The bytes of gzip were taken for characters, and some are lost. */
    RECODED("\\xff\\xfe\\x1f\\x00|(\\xef\\xbb\\xbf)?\\x1f(\\xef\\xbf\\xbd|[\\xc2\\xc3\\xe2]|\\?)",
            "a program has saved it as text, as > does in Windows PowerShell, and that cannot be undone. Make the backup "
                    + "again with `meshd backup FILE`, and copy that file"),
    MAIL("(?i:.*^(MIME-Version|Content-Type|Received|Return-Path|Delivered-To): )",
            "it is the source of an email. Open it in a mail program, and save the attachment"),
    BASE64("H4sI|UEsDB", "it is encoded in base64. Run `base64 -di FILE | meshd restore -`"),
    WEB_PAGE("(?i)\\s*<(!doctype|html)", "it is a web page, as from a download that needed a login. Download it again"),
    EMPTY("\\z", "it is empty"),
    UNKNOWN("",
            "it is neither a tar nor a zip file. Name a file of `meshd backup`, or a directory with the host's files");

    /** As many as it takes to recognise each. */
    static final int FIRST_BYTES = 512;

    /** Why it cannot be read, and what helps; empty if it can. */
    final String refusal;
    private final Pattern start;

    FileFormat(String start, String refusal) {
        this.start = Pattern.compile(start, Pattern.DOTALL | Pattern.MULTILINE);
        this.refusal = refusal;
    }

    static FileFormat of(byte[] first) {
        String text = new String(first, ISO_8859_1);
        return Stream.of(values()).filter(format -> format.start.matcher(text).lookingAt()).findFirst().orElseThrow();
    }
}
