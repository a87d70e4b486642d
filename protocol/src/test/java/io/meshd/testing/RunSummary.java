package io.meshd.testing;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;
import org.xml.sax.SAXException;

/**
 * The last lines of {@code ./test}, from the XML reports of Surefire and Failsafe. It runs from its source, also after a
 * failed build, and so uses the JDK alone.
 */
public final class RunSummary {
    private static final int CLASSES_MAX = 4;
    private static final int REASON_MAX = 160;

    private final List<String> failed = new ArrayList<>();
    /** For each reason, the class of each test. */
    private final Map<String, List<String>> skipped = new TreeMap<>();
    private int passed;

    /** The arguments are the reports. Ends with 1 if a test has failed, or if there was none. */
    public static void main(String[] reports) throws ParserConfigurationException {
        RunSummary summary = new RunSummary();
        for (String report : reports) {
            summary.read(Path.of(report));
        }
        summary.lines().forEach(System.out::println);
        if (!summary.isSuccess() && summary.failed.isEmpty()) {
            System.out.println("error: no test has run");
        }
        System.exit(summary.isSuccess() ? 0 : 1);
    }

    void read(Path report) throws ParserConfigurationException {
        try {
            NodeList tests = DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(report.toFile())
                    .getElementsByTagName("testcase");
            for (int i = 0; i < tests.getLength(); i++) {
                add((Element) tests.item(i));
            }
        } catch (IOException | SAXException e) {
            failed.add(report + " is unreadable: " + e.getMessage());
        }
    }

    private void add(Element test) {
        String type = test.getAttribute("classname").replaceFirst(".*\\.", "");
        String name = test.getAttribute("name").isEmpty() ? type : type + "#" + test.getAttribute("name");
        Optional<String> failure = reason(test, "failure", "error");
        Optional<String> skip = reason(test, "skipped");
        if (failure.isPresent()) {
            failed.add(name + ": " + failure.get());
        } else if (skip.isPresent()) {
            skipped.computeIfAbsent(skip.get(), _ -> new ArrayList<>()).add(type);
        } else {
            passed++;
        }
    }

    private static Optional<String> reason(Element test, String... tags) {
        return Stream.of(tags).flatMap(tag -> Stream.ofNullable((Element) test.getElementsByTagName(tag).item(0)))
                .findFirst().map(RunSummary::message);
    }

    private static String message(Element outcome) {
        String whole = outcome.hasAttribute("message")
                ? outcome.getAttribute("message")
                : outcome.getTextContent().strip().lines().findFirst().orElse("no reason given");
        String line = whole.replaceFirst(".*Assumption failed: ", "").replaceAll("\\s+", " ").strip();
        return line.length() > REASON_MAX ? line.substring(0, REASON_MAX) + "..." : line;
    }

    boolean isSuccess() {
        return failed.isEmpty() && (passed > 0 || !skipped.isEmpty());
    }

    List<String> lines() {
        List<String> lines = new ArrayList<>();
        skipped.forEach((reason, tests) -> lines.add("skipped: %d of %s: %s".formatted(tests.size(), classes(tests),
                reason)));
        failed.forEach(test -> lines.add("failed: " + test));
        lines.add("%d passed, %d failed, %d skipped".formatted(passed, failed.size(),
                skipped.values().stream().mapToInt(List::size).sum()));
        return lines;
    }

    private static String classes(List<String> tests) {
        List<String> classes = tests.stream().distinct().sorted().toList();
        return classes.size() > CLASSES_MAX ? classes.size() + " classes" : String.join(", ", classes);
    }
}
