package dev.quorate.app.status;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// A time in which no daemon checked whether a condition still applied.
public record Unobserved(Instant from, Instant to) {
    /// Joins the times that overlap, and returns all in order.
    public static List<Unobserved> union(List<Unobserved> times) {
        var joined = new ArrayList<Unobserved>();
        for (Unobserved each :
                times.stream().sorted(Comparator.comparing(Unobserved::from)).toList()) {
            if (joined.isEmpty() || each.from.isAfter(joined.getLast().to)) {
                joined.add(each);
            } else if (each.to.isAfter(joined.getLast().to)) {
                joined.add(new Unobserved(joined.removeLast().from, each.to));
            }
        }
        return List.copyOf(joined);
    }

    /// Returns how much of a range was not observed.
    public static Duration within(List<Unobserved> times, Instant start, Instant end) {
        Duration total = Duration.ZERO;
        for (Unobserved each : union(times)) {
            Instant from = each.from.isAfter(start) ? each.from : start;
            Instant to = each.to.isBefore(end) ? each.to : end;
            if (to.isAfter(from)) {
                total = total.plus(Duration.between(from, to));
            }
        }
        return total;
    }
}
