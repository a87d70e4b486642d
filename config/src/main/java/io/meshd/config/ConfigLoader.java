package io.meshd.config;

import io.meshd.config.files.ArgumentFile;
import io.meshd.config.files.FileException;
import io.meshd.config.files.FileMode;
import io.meshd.config.files.Home;
import io.meshd.config.files.StrictModes;
import io.meshd.config.files.SystemName;
import io.meshd.identity.FileText;
import io.meshd.identity.Parsed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.dataformat.toml.TomlMapper;

/** Reads the configuration at the start and at each reload, always from the same file and with the same options. */
public final class ConfigLoader {
    // Enough for some lines for each of 8,192 peers.
    private static final int FILE_MAX_BYTES = 4 * 1024 * 1024;
    /** Matches quoted text of more than one character, which is a part of the file. */
    private static final Pattern QUOTED = Pattern.compile("'[^']{2,}'|\"[^\"]{2,}\"|`[^`]{2,}`");
    /** Matches the name of a setting or table, in the form that all names of meshd have. */
    private static final Pattern SETTING = Pattern.compile("\\s*(\\[{0,2}[a-z][a-z_.]{0,40}\\]{0,2})\\s*(=|$)");

    private static final Pattern TABLE = Pattern.compile("\\s*\\[\\s*([a-z][a-z_.]{0,40})\\s*]");

    private final Home home;
    private final @Nullable Path explicit;
    private final Overrides overrides;
    /** The content of a pipe, which can be read only once. A reload uses it again. */
    private byte @Nullable [] piped;

    /**
     * Creates a loader.
     *
     * @param home      the home whose paths are the defaults
     * @param explicit  the file of {@code -c}, which must exist; null: the file of the home, which need not exist
     * @param overrides the options of the command line
     */
    public ConfigLoader(Home home, @Nullable Path explicit, Overrides overrides) {
        this.home = home;
        this.explicit = explicit;
        this.overrides = overrides;
    }

    /** The options of the command line. */
    public Overrides overrides() {
        return overrides;
    }

    /** The path of the configuration file, which need not exist. */
    public Path file() {
        return explicit == null ? home.config() : explicit;
    }

    /**
     * Returns the effective configuration.
     *
     * @throws ConfigException with every error in the file
     * @throws IOException if the file cannot be read
     */
    public synchronized Config load() throws ConfigException, IOException {
        Path file = file();
        // A link whose target is missing is an error: the defaults would open all ports to the peers.
        if (explicit == null && !Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
            return read(null, "");
        }
        byte[] content = piped == null ? content(file) : piped;
        piped = ArgumentFile.isOpened(file) ? content : null;
        return read(file, text(file, content));
    }

    /** Checks the content of a configuration that is not on the disk yet. */
    public Config parse(byte[] content) throws ConfigException, IOException {
        if (content.length > FILE_MAX_BYTES) {
            throw new ConfigException(List.of(Problem.of(file(), "expected at most " + FILE_MAX_BYTES + " bytes")));
        }
        return parse(file(), text(file(), content), new ArrayList<>(), List.of());
    }

    /** Reads the text of a configuration like {@link #load}, to edit it. */
    public static String text(Path file) throws ConfigException, IOException {
        return text(file, content(file));
    }

    private static byte[] content(Path file) throws ConfigException, IOException {
        if (Files.isRegularFile(file) && Files.size(file) > FILE_MAX_BYTES) {
            throw new ConfigException(List.of(Problem.of(file, "expected at most " + FILE_MAX_BYTES + " bytes")));
        }
        return ArgumentFile.read(file, FILE_MAX_BYTES);
    }

    private static String text(Path file, byte[] content) throws ConfigException {
        return switch (FileText.of(content)) {
            case Parsed.Valid(String text) -> text;
            case Parsed.Invalid<String>(var faults) -> throw new ConfigException(faults.stream()
                    .map(fault -> new Problem(file, fault.line(), "", fault.message())).toList());
        };
    }

    private Config read(@Nullable Path file, String text) throws ConfigException, IOException {
        List<Problem> problems = new ArrayList<>();
        if (file != null && !ArgumentFile.isOpened(file)) {
            try {
                FileMode.requireUnwritableByOthers(file, "configuration");
                StrictModes.requireFile(file, "configuration");
            } catch (FileException e) {
                problems.add(Problem.of(file, e));
            }
        }
        return parse(file, text, problems, explicit == null ? NearMisses.beside(home.config()) : List.of());
    }

    private Config parse(@Nullable Path file, String text, List<Problem> problems, List<Problem> ignored)
            throws ConfigException {
        JsonNode document = JsonNodeFactory.instance.objectNode();
        KeyLines lines = KeyLines.scan("");
        try {
            if (!text.isBlank()) {
                document = new TomlMapper().readTree(text);
                lines = KeyLines.scan(text);
            }
        } catch (JacksonException e) {
            problems.add(syntaxProblem(file, text, e));
            throw new ConfigException(problems);
        }
        ConfigDraft draft = new ConfigDraft(file, lines);
        ignored.forEach(draft::warning);
        Config config = new ConfigReader(draft, document, home, overrides, defaultName(document)).read(file);
        problems.addAll(draft.problems());
        if (!problems.isEmpty()) {
            throw new ConfigException(problems, config);
        }
        return config;
    }

    /** Reads no files if the configuration has a name. */
    private String defaultName(JsonNode document) {
        JsonNode node = document.path(KeySpecs.NODE);
        String identity = node.path(KeySpecs.IDENTITY_PATH.name()).asString(home.identity().toString());
        try {
            return node.has(KeySpecs.NAME.name()) ? SystemName.read() : DefaultName.of(home, Path.of(identity.strip()));
        } catch (InvalidPathException _) {
            // The reader of that setting reports it.
            return SystemName.read();
        }
    }

    /** Leaves out the line and the parser's quotations from it, because they may contain a secret. */
    static Problem syntaxProblem(@Nullable Path file, String text, JacksonException e) {
        String reason = String.valueOf(e.getOriginalMessage()).lines().findFirst().orElse("");
        String what = "invalid TOML: " + QUOTED.matcher(reason).replaceAll("…");
        TokenStreamLocation at = e.getLocation();
        if (at == null) {
            return new Problem(file, 0, "", what);
        }
        if (reason.startsWith("Table redefined")) {
            return twice(file, text, at.getLineNr());
        }
        // The parser often reports the beginning of the line after the error.
        int line = at.getColumnNr() <= 1 && at.getLineNr() > 1 ? at.getLineNr() - 1 : at.getLineNr();
        String written = text.lines().skip(line - 1L).findFirst().orElse("");
        String correction = TomlLine.correction(written);
        if (correction == null && line < at.getLineNr() + 1) {
            // At times it reports the last line that it could read.
            String next = text.lines().skip(line).findFirst().orElse("");
            correction = TomlLine.correction(next);
            if (correction != null) {
                line++;
                written = next;
            }
        }
        Matcher setting = SETTING.matcher(written);
        String where = setting.lookingAt() ? ", at " + setting.group(1) : "";
        return new Problem(file, line, "", correction == null
                ? what + where
                : "invalid TOML: " + correction + (correction.contains(TomlLine.EXAMPLE) ? "" : where));
    }

    /** Names the first table that the text has twice. Pages show settings below the name of their table. */
    private static Problem twice(@Nullable Path file, String text, int reportedLine) {
        Map<String, Integer> first = new HashMap<>();
        List<String> lines = text.lines().toList();
        for (int line = 1; line <= lines.size(); line++) {
            Matcher table = TABLE.matcher(lines.get(line - 1));
            Integer before = table.lookingAt() ? first.putIfAbsent(table.group(1), line) : null;
            if (before != null) {
                return new Problem(file, line, "", "invalid TOML: the table [" + table.group(1) + "] begins in line "
                        + before + " already: move these settings there, and delete this line");
            }
        }
        return new Problem(file, reportedLine, "",
                "invalid TOML: a table is defined twice: put its settings in one place");
    }
}
