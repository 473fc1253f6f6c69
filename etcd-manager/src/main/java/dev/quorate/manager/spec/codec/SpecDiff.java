package dev.quorate.manager.spec.codec;

import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ClusterSpec.FlushSettings;
import dev.quorate.manager.spec.ClusterSpec.VerificationSettings;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.cron.CronSchedule;
import dev.quorate.manager.spec.yaml.ProblemCollector;
import dev.quorate.manager.spec.yaml.YamlDocument;
import dev.quorate.manager.spec.yaml.YamlNode;
import dev.quorate.manager.spec.yaml.YamlNode.Mapping;
import dev.quorate.manager.spec.yaml.YamlNode.Scalar;
import dev.quorate.manager.spec.yaml.YamlNode.Sequence;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Compares two specs field by field. It compares the output of [SpecWriter], so every stored field
/// is covered.
public final class SpecDiff {
    /// Enough slots to cover a week of an hourly schedule.
    private static final int SLOTS = 200;

    private SpecDiff() {}

    /// A field that differs.
    ///
    /// @param field the path below `spec`, such as `backup.retention.keep` or `hosts[h1].zone`
    /// @param before empty if the field is added
    /// @param after empty if the field is removed
    /// @param weakens whether the cluster or its backups are less protected afterwards
    public record Change(
            String field, Optional<String> before, Optional<String> after, boolean weakens) {
        @Override
        public String toString() {
            String sign = "~";
            if (before.isEmpty()) {
                sign = "+";
            } else if (after.isEmpty()) {
                sign = "-";
            }
            return "%s %s: %s%s"
                    .formatted(
                            sign,
                            field,
                            before.map(old -> old + after.map(" -> "::concat).orElse(""))
                                    .or(() -> after)
                                    .orElseThrow(),
                            weakens ? "  (weakens protection)" : "");
        }
    }

    /// Returns the differences, apart from the name. An added or removed host is a single change.
    public static List<Change> between(ClusterSpec before, ClusterSpec after) {
        var old = fields(before, after);
        var wanted = fields(after, before);
        var names = new LinkedHashSet<>(old.keySet());
        names.addAll(wanted.keySet());
        var changes = new ArrayList<Change>();
        for (var name : names) {
            var from = Optional.ofNullable(old.get(name));
            var to = Optional.ofNullable(wanted.get(name));
            if (!from.equals(to)) {
                changes.add(new Change(name, from, to, weakens(name, before, after)));
            }
        }
        return changes;
    }

    private static Map<String, String> fields(ClusterSpec spec, ClusterSpec other) {
        var fields = new LinkedHashMap<String, String>();
        flatten(
                "",
                YamlDocument.read(SpecWriter.yaml(spec), new ProblemCollector("")).orElseThrow(),
                fields);
        fields.keySet().removeIf(name -> !name.startsWith(".spec."));
        var result = new LinkedHashMap<String, String>();
        fields.forEach((name, value) -> result.put(name.substring(".spec.".length()), value));
        for (var host : spec.accessibleHosts()) {
            if (other.accessibleHosts().stream()
                    .noneMatch(same -> same.name().equals(host.name()))) {
                var path = "hosts[%s]".formatted(host.name());
                result.keySet().removeIf(name -> name.startsWith(path));
                result.put(
                        path, spec.can(Capability.PROVISION) ? host.clientUrl() : host.address());
            }
        }
        // The order decides where members are placed.
        result.put(
                "hosts (order)",
                spec.hosts().stream()
                        .map(HostSpec::name)
                        .filter(name -> other.host(name).isPresent())
                        .collect(Collectors.joining(", ")));
        return result;
    }

    private static void flatten(String path, YamlNode node, Map<String, String> fields) {
        switch (node) {
            case Scalar scalar ->
                    fields.merge(path, scalar.text(), (first, next) -> first + ", " + next);
            case Mapping mapping ->
                    mapping.entries()
                            .forEach(entry ->
                                    flatten(
                                            path + "." + entry.key().text(),
                                            entry.value(),
                                            fields));
            case Sequence list -> {
                for (var item : list.items()) {
                    // The only list of mappings is hosts, whose first field is the name.
                    if (item instanceof Mapping host
                            && host.entries().getFirst().value() instanceof Scalar name) {
                        flatten("%s[%s]".formatted(path, name.text()), item, fields);
                    } else {
                        flatten(path, item, fields);
                    }
                }
            }
            case YamlNode.Rejected _ -> {}
        }
    }

    private static boolean weakens(String field, ClusterSpec before, ClusterSpec after) {
        var old = before.backup();
        var now = after.backup();
        return switch (field) {
            case "members" -> grows(after.managed(), before.managed(), ManagedSpec::members);
            case "replacement.automatic" ->
                    after.managed().filter(spec -> !spec.replacement().automatic()).isPresent();
            // The existing backups stay behind, so the recovery window starts again.
            case "backup.store", "backup.s3.endpoint" -> true;
            case "backup.secondary.store" -> now.secondary().isEmpty();
            case "backup.encryption.recipients" -> !now.recipients().containsAll(old.recipients());
            case "backup.escrow.recipients" -> !now.escrow().containsAll(old.escrow());
            case "backup.snapshots.enabled" -> now.snapshots().isEmpty();
            case "backup.archive.enabled" -> now.archive().isEmpty();
            case "backup.verification.enabled" -> now.verification().isEmpty();
            case "backup.snapshots.cron" ->
                    grows(old.snapshots(), now.snapshots(), SpecDiff::interval);
            case "backup.archive.flushEvery" ->
                    grows(old.archive(), now.archive(), FlushSettings::flushEvery);
            case "backup.verification.cron" ->
                    grows(
                            old.verification(),
                            now.verification(),
                            each -> interval(each.schedule()));
            case "backup.verification.share" ->
                    grows(
                            now.verification(),
                            old.verification(),
                            VerificationSettings::sharePercent);
            case "backup.retention.keep" -> now.retention().keep() < old.retention().keep();
            case "backup.retention.hourly" -> now.retention().hourly() < old.retention().hourly();
            case "backup.retention.daily" -> now.retention().daily() < old.retention().daily();
            case "backup.retention.weekly" -> now.retention().weekly() < old.retention().weekly();
            case "backup.retention.window" ->
                    now.retention().window().compareTo(old.retention().window()) < 0;
            case "objectives.rpo" -> relaxes(before.objectives().rpo(), after.objectives().rpo());
            case "objectives.rto" -> relaxes(before.objectives().rto(), after.objectives().rto());
            case "drills.cron" ->
                    relaxes(
                            before.drills().map(SpecDiff::interval),
                            after.drills().map(SpecDiff::interval));
            default -> false;
        };
    }

    private static <T, V extends Comparable<V>> boolean grows(
            Optional<T> before, Optional<T> after, Function<T, V> value) {
        return before.isPresent()
                && after.isPresent()
                && value.apply(after.get()).compareTo(value.apply(before.get())) > 0;
    }

    private static boolean relaxes(Optional<Duration> before, Optional<Duration> after) {
        return after.isEmpty() || grows(before, after, Function.identity());
    }

    /// Returns the longest time between two runs, from a fixed date so that the result is
    /// repeatable.
    private static Duration interval(CronSchedule schedule) {
        var longest = Duration.ZERO;
        var slot = schedule.nextAfter(Instant.EPOCH);
        for (var i = 0; i < SLOTS && slot.isPresent(); i++) {
            var next = schedule.nextAfter(slot.get());
            var gap = Duration.between(slot.get(), next.orElse(i == 0 ? Instant.MAX : slot.get()));
            longest = gap.compareTo(longest) > 0 ? gap : longest;
            slot = next;
        }
        return longest;
    }
}
