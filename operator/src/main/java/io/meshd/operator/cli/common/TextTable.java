package io.meshd.operator.cli.common;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Formats rows of text with aligned columns, separated by two blanks.
 *
 * <p>On a terminal, a table that is too wide first loses the columns {@link #leavingOut}, one after the other until the
 * rest fits. If that cannot be enough, the columns {@link #below} move to a second line of each row. Cells of the
 * columns {@link #wrapping} then continue on the next line, and at last the widest cells are cut.
 */
public final class TextTable {
    private static final String GAP = "  ";
    private static final String CUT = "…";
    /** What remains of a cut column at least. */
    private static final int CUT_MIN = 8;
    /** Lines of a wrapped column are at least this long, if it has as much text. */
    private static final int LINE_MIN = 14;

    private final List<List<String>> rows = new ArrayList<>();
    private final List<String> lessNeeded = new ArrayList<>();
    private final List<String> movable = new ArrayList<>();
    private final List<String> wrapped = new ArrayList<>();
    private final Map<String, Integer> cut = new HashMap<>();
    private int wrappedIndex = -1;

    /** Adds a row. Rows may have different numbers of cells. */
    public TextTable row(String... cells) {
        rows.add(List.of(cells));
        return this;
    }

    /** Names columns by their headings, the least needed first. */
    public TextTable leavingOut(String... headings) {
        lessNeeded.addAll(List.of(headings));
        return this;
    }

    /** Names columns that move below their row rather than be cut, in the order in which they move. */
    public TextTable below(String... headings) {
        movable.addAll(List.of(headings));
        return this;
    }

    /** Names columns with lists or sentences by the cell in their first row. */
    public TextTable wrapping(String... headings) {
        wrapped.addAll(List.of(headings));
        return this;
    }

    /** Names a column that is cut to this width before the table loses others. */
    public TextTable cutting(String heading, int least) {
        cut.put(heading, least);
        return this;
    }

    /**
     * Names a column with lists or sentences by its index, in a table without headings. Unless it is the last, it also
     * moves {@link #below}.
     */
    public TextTable wrapping(int index) {
        wrappedIndex = index;
        return this;
    }

    /** Returns all rows, each with a line end and without trailing blanks. */
    public String text() {
        return text(0);
    }

    /**
     * Returns all rows in lines of at most this width.
     *
     * @param columns of the terminal; 0 if there is no limit
     */
    public String text(int columns) {
        List<Column> all = IntStream.range(0, rows.stream().mapToInt(List::size).max().orElse(0))
                .mapToObj(this::column).toList();
        if (columns == 0) {
            return format(all, List.of(), 0);
        }
        List<Column> kept = new ArrayList<>(all);
        List<Column> moved = new ArrayList<>();
        for (Column column : movable(all)) {
            if (width(kept.stream().filter(one -> !lessNeeded.contains(one.cells.getFirst()))
                    .mapToInt(Column::least)) > columns) {
                kept.remove(column);
                moved.add(column);
            }
        }
        moved.sort(Comparator.comparingInt(all::indexOf));
        return format(fitting(kept, columns), moved, columns);
    }

    private List<Column> movable(List<Column> all) {
        if (wrappedIndex >= 0 && wrappedIndex < all.size() - 1) {
            return List.of(all.get(wrappedIndex));
        }
        return movable.stream()
                .flatMap(heading -> all.stream().filter(column -> column.cells.getFirst().equals(heading))).toList();
    }

    private Column column(int index) {
        List<String> cells = rows.stream().map(row -> index < row.size() ? row.get(index) : "").toList();
        boolean wraps = index == wrappedIndex || wrapped.contains(cells.getFirst());
        int width = width(cells);
        int least = wraps
                ? Math.max(Math.min(width, LINE_MIN),
                        width(cells.stream().flatMap(cell -> words(cell).stream()).map(String::strip).toList()))
                : Math.min(width, cut.getOrDefault(cells.getFirst(), width));
        return new Column(cells, wraps, least, width);
    }

    /**
     * A column of the table.
     *
     * @param wraps whether cells can continue on the next line
     * @param least the width below which the table loses other columns first
     * @param width of the lines of its cells
     */
    private record Column(List<String> cells, boolean wraps, int least, int width) {
        Column {
            cells = List.copyOf(cells);
        }

        Column narrower() {
            return new Column(cells, wraps, least, width - 1);
        }
    }

    private List<Column> fitting(List<Column> all, int columns) {
        List<Column> kept = new ArrayList<>(all);
        List<String> leaving = new ArrayList<>(lessNeeded);
        // Columns that say nothing go first.
        leaving.sort(Comparator.comparing(heading -> !isEmpty(all, heading)));
        for (String heading : leaving) {
            if (width(kept.stream().mapToInt(Column::least)) > columns) {
                kept.removeIf(column -> column.cells.getFirst().equals(heading));
            }
        }
        narrow(kept, columns, Column::least);
        narrow(kept, columns, _ -> CUT_MIN);
        return kept;
    }

    private static boolean isEmpty(List<Column> all, String heading) {
        return all.stream().filter(column -> column.cells.getFirst().equals(heading))
                .allMatch(column -> column.cells.stream().skip(1).allMatch("-"::equals));
    }

    /** Narrows the widest column by one character, until the table fits or all columns have their least width. */
    private static void narrow(List<Column> kept, int columns, ToIntFunction<Column> least) {
        while (width(kept.stream().mapToInt(Column::width)) > columns) {
            Column widest = kept.stream().filter(column -> column.width > least.applyAsInt(column))
                    .max(Comparator.comparingInt(Column::width)).orElse(null);
            if (widest == null) {
                return;
            }
            kept.set(kept.indexOf(widest), widest.narrower());
        }
    }

    private static int width(IntStream widths) {
        return widths.map(width -> width + GAP.length()).sum() - GAP.length();
    }

    private String format(List<Column> columns, List<Column> moved, int lineWidth) {
        StringBuilder text = new StringBuilder();
        for (int row = 0; row < rows.size(); row++) {
            List<List<String>> cells = new ArrayList<>();
            for (Column column : columns) {
                String cell = column.cells.get(row);
                List<String> lines = column.wraps ? LineBreaks.lines(words(cell), column.width, 0) : List.of(cell);
                // A long word at the end of a line shifts no other column.
                cells.add(column.wraps && cells.size() == columns.size() - 1
                        ? lines
                        : lines.stream().map(line -> cut(line, column.width)).toList());
            }
            int height = cells.stream().mapToInt(List::size).max().orElse(0);
            for (int at = 0; at < height; at++) {
                StringBuilder line = new StringBuilder();
                for (int i = 0; i < cells.size(); i++) {
                    String part = at < cells.get(i).size() ? cells.get(i).get(at) : "";
                    line.append(part).repeat(" ", Math.max(0, columns.get(i).width - LineBreaks.width(part)))
                            .append(GAP);
                }
                text.append(line.toString().stripTrailing()).append('\n');
            }
            List<String> second = new ArrayList<>(List.of(GAP));
            for (Column column : moved) {
                String cell = column.cells.get(row) + GAP;
                second.addAll(column.wraps ? words(cell) : List.of(cell));
            }
            if (!moved.isEmpty()) {
                LineBreaks.lines(second, lineWidth, GAP.length()).forEach(line -> text.append(line).append('\n'));
            }
        }
        return text.toString();
    }

    /** Splits a cell after blanks, and a list also after commas. */
    private static List<String> words(String cell) {
        return LineBreaks.words(cell).stream().flatMap(word -> word.strip().contains(" ")
                ? Stream.of(word)
                : Stream.of(word.split("(?<=,)(?! )", -1))).toList();
    }

    /** Shortens a text, a path at its beginning. */
    private static String cut(String text, int width) {
        String seen = Colour.strip(text).stripTrailing();
        int[] characters = seen.codePoints().toArray();
        int excess = characters.length - width;
        if (excess <= 0) {
            return text;
        }
        int from = seen.startsWith("/") ? excess + 1 : 0;
        String rest = new String(characters, from, characters.length - excess - 1);
        return text.replace(seen, from == 0 ? rest + CUT : CUT + rest);
    }

    private static int width(List<String> cells) {
        return cells.stream().mapToInt(LineBreaks::width).max().orElse(0);
    }
}
