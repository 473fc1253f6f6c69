package dev.quorate.manager.spec.cron;

import dev.quorate.Text;
import dev.quorate.manager.spec.value.Excerpt;
import dev.quorate.manager.spec.value.InvalidValueException;

import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// The Quartz expressions that together are equivalent to one cron expression.
///
/// Quartz cannot restrict both day fields, and cannot list `L` or `#` with other weekdays, so these
/// cases need several expressions or a date filter. Ranges and steps are checked and expanded here
/// because Quartz silently accepts some mistakes, such as a reversed range.
///
/// @param terms a time matches if any term matches
/// @param everyHour true if the hour field covers all 24 hours
/// @param alwaysHasMatch true if a matching date is known to exist without a search
record QuartzTranslation(List<Term> terms, boolean everyHour, boolean alwaysHasMatch) {
    private static final int LENGTH_MAX = 200;
    private static final Map<String, String> MACROS =
            Map.of(
                    "@hourly", "0 * * * *",
                    "@daily", "0 0 * * *",
                    "@midnight", "0 0 * * *",
                    "@weekly", "0 0 * * 0",
                    "@monthly", "0 0 1 * *",
                    "@yearly", "0 0 1 1 *",
                    "@annually", "0 0 1 1 *");
    private static final Pattern ITEM = Pattern.compile("(\\*|(\\w+)(?:-(\\w+))?)(?:/(\\d{1,4}))?");
    private static final Pattern NEAREST_WORKDAY = Pattern.compile("(\\d\\d?|L)W");
    private static final Pattern RELATIVE_WEEKDAY = Pattern.compile("(\\w{1,3})(L|#(\\d))");

    private static final String MONTHS = "JAN FEB MAR APR MAY JUN JUL AUG SEP OCT NOV DEC";
    private static final String WEEKDAYS = "SUN MON TUE WED THU FRI SAT";
    private static final Field SECOND = new Field("second", 0, 59, "");
    private static final Field MINUTE = new Field("minute", 0, 59, "");
    private static final Field HOUR = new Field("hour", 0, 23, "");
    private static final Field DAY = new Field("day of month", 1, 31, "");
    private static final Field MONTH = new Field("month", 1, 12, MONTHS);
    private static final Field UNIX_WEEKDAY = new Field("day of week", 0, 7, WEEKDAYS);
    private static final Field WEEKDAY = new Field("day of week", 1, 7, WEEKDAYS);
    private static final Field YEAR = new Field("year", 1970, 2099, "");

    /// A Quartz expression that applies only on the dates that pass a filter.
    record Term(String expression, Predicate<LocalDate> filter) {
        Term(String expression) {
            this(expression, _ -> true);
        }
    }

    /// @throws IllegalArgumentException if the expression is invalid
    static QuartzTranslation of(String text) {
        if (text.length() > LENGTH_MAX) {
            throw new IllegalArgumentException(
                    "has %d characters, more than %d".formatted(text.length(), LENGTH_MAX));
        }
        if (text.startsWith("@")) {
            var message = "the cron macro %s is not supported".formatted(Excerpt.of(text));
            var equivalent = MACROS.get(text.strip().toLowerCase(Locale.ROOT));
            throw equivalent == null
                    ? new IllegalArgumentException(message)
                    : new InvalidValueException(message, "use \"%s\"".formatted(equivalent));
        }
        var fields = text.strip().toUpperCase(Locale.ROOT).split("[ \\t]+", -1);
        return switch (fields.length) {
            case 5 -> unix(fields);
            case 6, 7 -> quartz(text, fields);
            default ->
                    throw new IllegalArgumentException(
                            "%s has %s, expected 5 (or 6 or 7 in Quartz format)"
                                    .formatted(
                                            Excerpt.of(text),
                                            Text.count(
                                                    text.isBlank() ? 0 : fields.length, "field")));
        };
    }

    private static QuartzTranslation unix(String[] fields) {
        var time = "0 " + MINUTE.list(fields[0]) + " " + HOUR.list(fields[1]);
        var days = DAY.list(fields[2]);
        var months = MONTH.list(fields[3]);
        var weekdays = UNIX_WEEKDAY.values(fields[4]);
        // Sunday is 0 or 7 in cron, and 7 in java.time.
        Predicate<LocalDate> onWeekday =
                date ->
                        weekdays.contains(date.getDayOfWeek().getValue())
                                || weekdays.contains(date.getDayOfWeek().getValue() % 7);
        var byDay = String.join(" ", time, days, months, "?");
        // As in cron, either day field may match, unless one of them starts with `*`.
        var terms =
                fields[2].startsWith("*") || fields[4].startsWith("*")
                        ? List.of(new Term(byDay, onWeekday))
                        : List.of(
                                new Term(byDay),
                                new Term(String.join(" ", time, "*", months, "?"), onWeekday));
        return new QuartzTranslation(terms, HOUR.values(fields[1]).size() == 24, days.equals("*"));
    }

    private static QuartzTranslation quartz(String text, String[] fields) {
        var byWeekday = fields[3].equals("?");
        if (byWeekday == fields[5].equals("?")) {
            throw new InvalidValueException(
                    Excerpt.of(text)
                            + " is in Quartz format, which needs ? in exactly one day field",
                    "use ? for either day of month or day of week, for example \"0 0 * * * ?\"");
        }
        var time =
                String.join(
                        " ", SECOND.list(fields[0]), MINUTE.list(fields[1]), HOUR.list(fields[2]));
        var months = MONTH.list(fields[4]);
        var years = fields.length == 7 ? YEAR.list(fields[6]) : "*";
        var terms = new ArrayList<Term>();
        for (var item : fields[byWeekday ? 5 : 3].split(",", -1)) {
            var workday = NEAREST_WORKDAY.matcher(item);
            if (byWeekday) {
                terms.add(new Term(String.join(" ", time, "?", months, weekday(item), years)));
            } else if (workday.matches()) {
                var day = workday.group(1).equals("L") ? 0 : DAY.number(workday.group(1));
                terms.add(
                        new Term(
                                String.join(" ", time, "?", months, "MON-FRI", years),
                                date ->
                                        isNearestWorkday(
                                                date, day == 0 ? date.lengthOfMonth() : day)));
            } else {
                terms.add(new Term(String.join(" ", time, day(item), months, "?", years)));
            }
        }
        return new QuartzTranslation(
                List.copyOf(terms), HOUR.values(fields[2]).size() == 24, false);
    }

    /// Evaluates `W` for a date from Monday to Friday. Quartz 2.5.2 skips runs on such days.
    private static boolean isNearestWorkday(LocalDate date, int target) {
        var length = date.lengthOfMonth();
        var offset = date.getDayOfMonth() - target;
        return target <= length
                && switch (date.getDayOfWeek()) {
                    case MONDAY -> offset == 0 || offset == 1 || (offset == 2 && target == 1);
                    case FRIDAY ->
                            offset == 0 || offset == -1 || (offset == -2 && target == length);
                    default -> offset == 0;
                };
    }

    private static String day(String item) {
        if (!item.matches("L(-\\d\\d?)?")) {
            return DAY.list(item);
        }
        if (item.length() > 1 && Integer.parseInt(item.substring(2)) > 30) {
            throw new IllegalArgumentException(
                    "the offset in %s is out of range (0-30)".formatted(item));
        }
        return item;
    }

    private static String weekday(String item) {
        var relative = RELATIVE_WEEKDAY.matcher(item);
        if (!relative.matches()) {
            return item.equals("L") ? item : WEEKDAY.list(item);
        }
        if (relative.group(3) != null && !relative.group(3).matches("[1-5]")) {
            throw new IllegalArgumentException(
                    "the week in %s is out of range (1-5)".formatted(item));
        }
        return WEEKDAY.number(relative.group(1)) + relative.group(2);
    }

    /// @param names the names of the values from `min` on, separated by spaces
    private record Field(String title, int min, int max, String names) {
        String list(String text) {
            return text.equals("*")
                    ? text
                    : values(text).stream().map(String::valueOf).collect(Collectors.joining(","));
        }

        Set<Integer> values(String text) {
            var values = new TreeSet<Integer>();
            for (var item : text.split(",", -1)) {
                var parts = ITEM.matcher(item);
                if (!parts.matches()) {
                    throw new IllegalArgumentException(
                            "%s is not a valid %s".formatted(Excerpt.of(item), title));
                }
                var all = parts.group(2) == null;
                var first = all ? min : number(parts.group(2));
                // A single number with a step runs to the end of the range.
                var open = all || (parts.group(4) != null && parts.group(2).matches("\\d+"));
                int last;
                if (parts.group(3) != null) {
                    last = number(parts.group(3));
                } else if (open) {
                    last = max;
                } else {
                    last = first;
                }
                var step = parts.group(4) == null ? 1 : Integer.parseInt(parts.group(4));
                if (step < 1 || step > max - min + 1) {
                    throw new IllegalArgumentException(
                            "%s step %d is out of range (1-%d)"
                                    .formatted(title, step, max - min + 1));
                }
                if (first > last) {
                    throw new IllegalArgumentException(
                            "%s range %s is reversed (to wrap around, use %d-%d,%d-%d)"
                                    .formatted(title, parts.group(1), first, max, min, last));
                }
                for (var value = first; value <= last; value += step) {
                    values.add(value);
                }
            }
            return values;
        }

        int number(String text) {
            var index = List.of(names.split(" ")).indexOf(text);
            if (index < 0 && !text.matches("\\d{1,4}")) {
                throw new IllegalArgumentException(
                        "%s is not a valid %s".formatted(Excerpt.of(text), title));
            }
            var number = index < 0 ? Integer.parseInt(text) : min + index;
            if (number < min || number > max) {
                throw new IllegalArgumentException(
                        "%s %d is out of range (%d-%d)".formatted(title, number, min, max));
            }
            return number;
        }
    }
}
