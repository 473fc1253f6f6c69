package dev.quorate.manager.spec.codec;

import com.fasterxml.jackson.annotation.JsonIgnore;

import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ClusterSpec.BackupSettings;
import dev.quorate.manager.spec.ClusterSpec.FlushSettings;
import dev.quorate.manager.spec.ClusterSpec.VerificationSettings;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.cron.CronSchedule;
import dev.quorate.manager.spec.value.StoreAddressParser;
import dev.quorate.manager.spec.yaml.ProblemCollector;
import dev.quorate.manager.spec.yaml.YamlDocument;
import dev.quorate.manager.spec.yaml.YamlNode;
import dev.quorate.manager.spec.yaml.YamlNode.Mapping;
import dev.quorate.manager.spec.yaml.YamlNode.Scalar;
import dev.quorate.manager.spec.yaml.YamlNode.Sequence;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Compares two specs field by field. It compares the output of [SpecWriter], so every stored field
/// is covered.
public final class SpecDiff {
    /// Enough slots to cover a week of an hourly schedule.
    private static final int SLOTS = 200;

    /// The fields that say where the primary store is.
    public static final Set<String> STORE_FIELDS = locationOf("backup.");

    private static final Set<String> SECONDARY_FIELDS = locationOf("backup.secondary.");

    /// These say where the members and the backups are. Two machines may differ in them, and no
    /// backup is deleted or exposed because of them.
    private static final Set<String> NOT_POLICIES =
            Stream.of(Set.of("members", "replacement.automatic"), STORE_FIELDS, SECONDARY_FIELDS)
                    .flatMap(Set::stream)
                    .filter(field -> !field.equals("backup.secondary.store"))
                    .collect(Collectors.toUnmodifiableSet());

    private static final String UNKNOWN = "unknown";

    private SpecDiff() {}

    /// Returns the address of a store, and the endpoint of each kind of store.
    private static Set<String> locationOf(String store) {
        Stream<String> endpoints =
                StoreAddressParser.optionKeys().stream().map(key -> store + key + ".endpoint");
        return Stream.concat(Stream.of(store + "store"), endpoints)
                .collect(Collectors.toUnmodifiableSet());
    }

    /// A field that differs.
    ///
    /// @param field the path below `spec`, such as `backup.retention.keep` or `hosts[h1].zone`, or
    ///   a label such as `metadata.labels.team`
    /// @param before empty if the field is added
    /// @param after empty if the field is removed
    /// @param weakens whether the cluster or its backups are less protected afterwards
    public record Change(
            String field, Optional<String> before, Optional<String> after, boolean weakens) {

        /// Returns the field and both values, as in `backup.retention.window 200d -> 14d`.
        public String summary() {
            return "%s %s -> %s".formatted(field, before.orElse("none"), after.orElse("none"));
        }

        /// Returns what a spec file needs to keep the earlier value.
        public String settingBefore() {
            // Only `enabled: false` is ever added and weakens protection.
            return setting(before.orElse("true"));
        }

        /// Returns what a spec file needs to state the new value.
        public String settingAfter() {
            return after.map(this::setting).orElse("`%s: false`".formatted(sectionSwitch()));
        }

        private String setting(String value) {
            if (field.endsWith(".recipients")) {
                return "`%s: [%s]`".formatted(field, value);
            }
            return (field.endsWith(".cron") ? "`%s: \"%s\"`" : "`%s: %s`").formatted(field, value);
        }

        /// Returns the age public keys that this change adds.
        public List<String> newRecipients() {
            if (!field.endsWith(".recipients")) {
                return List.of();
            }
            return Stream.of(after.orElse("").split("\\W+"))
                    .filter(key -> key.startsWith("age1") && !before.orElse("").contains(key))
                    .toList();
        }

        /// Returns the field that turns off the section of this field.
        public String sectionSwitch() {
            return field.substring(0, field.lastIndexOf('.') + 1) + "enabled";
        }

        @JsonIgnore
        public boolean isFromUnknown() {
            return before.equals(Optional.of(UNKNOWN));
        }

        public boolean concernsEncryption() {
            return field.equals("backup.encryption.recipients");
        }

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

    /// Returns the differences that leave the cluster or its backups less protected.
    public static List<Change> weakenings(ClusterSpec before, ClusterSpec after) {
        return between(before, after).stream().filter(Change::weakens).toList();
    }

    /// Returns the [#weakenings] of the backups, the objectives and the drills, wherever the
    /// primary store is.
    public static List<Change> weakenedPolicies(ClusterSpec before, ClusterSpec after) {
        if (!policiesDiffer(before, after)) {
            return List.of();
        }
        return weakenings(before, after).stream()
                .filter(change -> !NOT_POLICIES.contains(change.field()))
                .toList();
    }

    /// Returns the changes that let another key or another store have the data. They weaken
    /// protection unless the operator has asked for them.
    public static List<Change> newReaders(ClusterSpec before, ClusterSpec after) {
        BackupSettings old = before.backup();
        BackupSettings now = after.backup();
        var widened = new HashSet<String>();
        if (!old.recipients().containsAll(now.recipients())) {
            widened.add("backup.encryption.recipients");
        }
        if (!old.escrow().containsAll(now.escrow())) {
            widened.add("backup.escrow.recipients");
        }
        if (now.secondary().isPresent()) {
            widened.addAll(SECONDARY_FIELDS);
        }
        return between(before, after).stream()
                .filter(change -> widened.contains(change.field()))
                .map(change -> new Change(change.field(), change.before(), change.after(), true))
                .toList();
    }

    /// Returns the change with which data that was encrypted for these recipients is backed up in
    /// plain text.
    public static Change endOfEncryption(Collection<String> recipients) {
        return new Change(
                "backup.encryption.recipients",
                Optional.of(String.join(", ", recipients)),
                Optional.empty(),
                true);
    }

    /// Returns whether the policies differ in more than the labels and the primary store's address.
    public static boolean policiesDiffer(ClusterSpec first, ClusterSpec second) {
        return !protection(first).equals(protection(second));
    }

    private static ClusterSpec.Policies protection(ClusterSpec spec) {
        return spec.withStores(Optional.empty(), spec.backup().secondary())
                .policies()
                .withLabels(Map.of());
    }

    /// Returns each field of a spec's retention as a weakening of an unknown value.
    public static List<Change> fromUnknownRetention(ClusterSpec spec) {
        return fields(spec, spec).entrySet().stream()
                .filter(field -> field.getKey().startsWith("backup.retention."))
                .map(field ->
                        new Change(
                                field.getKey(),
                                Optional.of(UNKNOWN),
                                Optional.of(field.getValue()),
                                true))
                .toList();
    }

    /// Keeps the first change of each field.
    public static List<Change> oncePerField(List<Change> changes) {
        var byField = new LinkedHashMap<String, Change>();
        changes.forEach(change -> byField.putIfAbsent(change.field(), change));
        return List.copyOf(byField.values());
    }

    /// Returns the paths below `spec` to which a valid spec file gives a value. `enabled` counts
    /// only if it is false.
    public static Set<String> writtenFields(String yaml) {
        Map<String, String> fields = fields(yaml);
        fields.entrySet()
                .removeIf(field ->
                        field.getValue().isEmpty()
                                || (field.getKey().endsWith(".enabled")
                                        && !field.getValue().equalsIgnoreCase("false")));
        return fields.keySet();
    }

    private static Map<String, String> fields(String yaml) {
        var fields = new LinkedHashMap<String, String>();
        var ignored = new ProblemCollector("");
        var document = (YamlNode.Mapping) YamlDocument.read(yaml, ignored).orElseThrow();
        flatten("", CronZones.split(document, ignored), fields);
        fields.keySet().removeIf(name -> !name.startsWith(".spec."));
        var result = new LinkedHashMap<String, String>();
        fields.forEach((name, value) -> result.put(name.substring(".spec.".length()), value));
        return result;
    }

    private static Map<String, String> fields(ClusterSpec spec, ClusterSpec other) {
        Map<String, String> result = fields(SpecWriter.yaml(spec));
        new TreeMap<>(spec.policies().labels())
                .forEach((name, value) -> result.put("metadata.labels." + name, value));
        for (var host : spec.accessibleHosts()) {
            if (other.accessibleHosts().stream()
                    .noneMatch(same -> same.name().equals(host.name()))) {
                var path = "hosts[%s]".formatted(host.name());
                result.keySet().removeIf(name -> name.startsWith(path));
                result.put(
                        path,
                        switch (spec) {
                            case ManagedSpec _ -> host.clientUrl();
                            case AdoptedSpec _ -> host.address();
                        });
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
        if (STORE_FIELDS.contains(field)) {
            // The existing backups stay behind, so the recovery window starts again.
            return true;
        }
        if (SECONDARY_FIELDS.contains(field)) {
            // A removal is one change, although the endpoint goes with the address.
            return old.secondary().isPresent()
                    && (now.secondary().isPresent() || field.endsWith(".store"));
        }
        return switch (field) {
            case "members" ->
                    grows(after.desiredMembers(), before.desiredMembers(), members -> members);
            case "replacement.automatic" ->
                    after instanceof ManagedSpec managed && !managed.replacement().automatic();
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
            case "backup.retention.thinAfter" ->
                    now.retention().thinAfter().compareTo(old.retention().thinAfter()) < 0;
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
