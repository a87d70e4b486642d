package io.meshd.operator.cli.report;

import io.meshd.operator.cli.common.Colour;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.LineBreaks;
import io.meshd.operator.cli.common.TextTable;
import io.meshd.operator.doctor.Check;
import io.meshd.operator.doctor.RemedyStep;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Prints the checks of {@code doctor}, each fault above those that follow from it. */
final class DoctorOutput {

    /** The width of a result and the gap after it. */
    private static final int INDENT = 6;
    /** A mesh of 500 silent hosts has as many effects. */
    private static final int EFFECTS_SHOWN_MAX = 4;

    private final Invocation invocation;
    private final List<Check> checks;
    /** For each check, the index of the first cause in its chain; its own if it has none. */
    private final int[] causes;

    DoctorOutput(Invocation invocation, List<Check> checks) {
        this.invocation = invocation;
        this.checks = checks;
        this.causes = IntStream.range(0, checks.size()).map(this::cause).toArray();
    }

    private int cause(int index) {
        int found = index;
        for (int left = checks.size(); left > 0 && checks.get(found).cause() != null; left--) {
            Check cause = Objects.requireNonNull(checks.get(found).cause());
            found = indices().stream().filter(i -> checks.get(i).isSameAs(cause)).findFirst().orElse(found);
        }
        return found;
    }

    private List<Integer> indices() {
        return IntStream.range(0, checks.size()).boxed().toList();
    }

    private List<Integer> heads() {
        return indices().stream().filter(index -> causes[index] == index).toList();
    }

    private List<Integer> effects(int head) {
        return indices().stream().filter(index -> index != head && causes[index] == head).toList();
    }

    /** Failures come first, and among equals those that explain the most. */
    void showOnTerminal(boolean isAll) {
        List<Integer> heads = new ArrayList<>(heads());
        heads.sort(Comparator.comparingInt((Integer head) -> -Stream.concat(Stream.of(head), effects(head).stream())
                .mapToInt(index -> rank(checks.get(index))).max().orElseThrow())
                .thenComparingInt(head -> -effects(head).size()));
        for (int head : heads) {
            Check check = checks.get(head);
            if (isAll || check.result() != Check.Result.PASS) {
                wrapped(result(check) + "  " + check.topic().label() + ": " + check.message());
                showRemedy(check.remedy());
                showEffects(effects(head), isAll);
            }
        }
        invocation.line(summary() + (isAll ? "" : "; `meshd doctor --all` shows all checks"));
    }

    private static int rank(Check check) {
        return check.isChecked() ? 2 * check.result().ordinal() : 1;
    }

    private void showRemedy(@Nullable String remedy) {
        List<RemedyStep> steps = steps(remedy);
        for (int i = 0; i < steps.size(); i++) {
            RemedyStep step = steps.get(i);
            if (!step.isCommand()) {
                wrapped(" ".repeat(INDENT) + (i == 0 ? "do: " : "") + step.text());
                continue;
            }
            if (i == 0) {
                wrapped(" ".repeat(INDENT) + "do:");
            }
            invocation.verbatim(" ".repeat(INDENT + 2) + step.text() + "\n");
        }
    }

    private void showEffects(List<Integer> effects, boolean isAll) {
        int shown = isAll ? effects.size() : Math.min(effects.size(), EFFECTS_SHOWN_MAX);
        for (int effect : effects.subList(0, shown)) {
            Check check = checks.get(effect);
            wrapped(" ".repeat(INDENT) + "because of this, " + check.topic().label() + ": " + check.message());
        }
        if (shown < effects.size()) {
            wrapped(" ".repeat(INDENT) + "and " + (effects.size() - shown) + " more");
        }
    }

    private void wrapped(String line) {
        invocation.verbatim(
                LineBreaks.hanging(invocation.commands().inResult(line), invocation.columns(), INDENT) + "\n");
    }

    /** Scripts take the line after a fault, so the first step of a remedy stands there, behind "do:". */
    void showNumbered() {
        TextTable table = new TextTable();
        for (int head : heads()) {
            Check check = checks.get(head);
            table.row(String.valueOf(head + 1), result(check), check.topic().label(), check.message());
            List<RemedyStep> steps = steps(check.remedy());
            for (int i = 0; i < steps.size(); i++) {
                table.row("", "", "", (i == 0 ? "do: " : "    ") + steps.get(i).text());
            }
            for (int effect : effects(head)) {
                Check follower = checks.get(effect);
                table.row(String.valueOf(effect + 1), result(follower), follower.topic().label(),
                        "because of " + (head + 1) + ": " + follower.message());
            }
        }
        invocation.text(table.text());
        invocation.line(summary());
    }

    private static List<RemedyStep> steps(@Nullable String remedy) {
        return remedy == null ? List.of() : RemedyStep.of(remedy);
    }

    private String result(Check check) {
        if (!check.isChecked()) {
            return invocation.coloured(Colour.FAINT, "SKIP");
        }
        return invocation.coloured(switch (check.result()) {
            case PASS -> Colour.GREEN;
            case WARN -> Colour.YELLOW;
            case FAIL -> Colour.RED;
        }, check.result().name());
    }

    private String summary() {
        List<Check> checked = checks.stream().filter(Check::isChecked).toList();
        int followers = checks.size() - heads().size();
        int unchecked = checks.size() - checked.size();
        return count(checked, Check.Result.PASS) + " passed, " + count(checked, Check.Result.WARN) + " warned, "
                + count(checked, Check.Result.FAIL) + " failed"
                + (followers == 0 ? "" : " (" + followers + " because of another fault)")
                + (unchecked == 0 ? "" : ", " + unchecked + " not checked");
    }

    /** The three counts are by result, and so include the checks that could not look. */
    Map<String, Object> document() {
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("checks", indices().stream().map(this::document).toList());
        document.put("passed", count(checks, Check.Result.PASS));
        document.put("warned", count(checks, Check.Result.WARN));
        document.put("failed", count(checks, Check.Result.FAIL));
        document.put("not_checked", checks.stream().filter(check -> !check.isChecked()).count());
        return document;
    }

    private Map<String, Object> document(int index) {
        Check check = checks.get(index);
        Map<String, Object> one = new LinkedHashMap<>();
        one.put("number", index + 1);
        one.put("id", check.topic().label());
        one.put("name", check.topic().label().replace('-', ' '));
        one.put("result", check.result());
        one.put("message", check.message());
        one.put("remedy", check.remedy());
        one.put("steps", steps(check.remedy()).stream()
                .map(step -> Map.of(step.isCommand() ? "command" : "text", step.text())).toList());
        one.put("checked", check.isChecked());
        one.put("caused_by", causes[index] == index ? null : causes[index] + 1);
        return one;
    }

    private static long count(List<Check> checks, Check.Result result) {
        return checks.stream().filter(check -> check.result() == result).count();
    }
}
