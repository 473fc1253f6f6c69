package dev.quorate.restore.kubernetes;

import dev.quorate.Interruption;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.inspect.HistoryQuery;
import dev.quorate.backup.kubernetes.ObjectFilter;
import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.restore.kubernetes.IncidentDetector.Deletion;
import dev.quorate.restore.kubernetes.IncidentDetector.Incident;
import dev.quorate.restore.kubernetes.IncidentDetector.Position;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Builds the commands that undo one incident and no other. Each object returns as it was just
/// before its own deletion began.
///
/// @param incidents all that the search has found
/// @param query that of the search
/// @param liveHistory the last revision of each lineage that the running cluster has in its history
/// @param options appended to each command
public record IncidentCommands(
        String cluster,
        List<Incident> incidents,
        HistoryQuery query,
        Map<LineageId, Long> liveHistory,
        boolean severalLineages,
        List<String> options) {
    /// Returns one `kube revert`, or `kube restore` commands where that cannot work.
    public Remedy undo(Incident incident) {
        Interruption.check();
        RevisionRange window = incident.revisions();
        if (window.last() > liveHistory.getOrDefault(window.lineage(), 0L)
                || incident.deletions().stream().anyMatch(this::beganEarlier)) {
            return restores(incident);
        }
        ObjectScope scope = scope(incident);
        // `--exclude` applies to every namespace.
        if (!incident.objects().stream().allMatch(scope::contains)) {
            return restores(incident);
        }
        return Subcommand.KUBE_REVERT
                .on(cluster)
                .withAll(scope.arguments())
                .with("--revisions", window.argument(severalLineages))
                .withAll(options);
    }

    private boolean beganEarlier(Deletion deletion) {
        return deletion.beganBefore(query.since());
    }

    private ObjectScope scope(Incident incident) {
        List<String> namespaces =
                incident.objects().stream()
                        .map(IncidentCommands::namespace)
                        .filter(name -> !name.isEmpty())
                        .distinct()
                        .toList();
        List<ObjectFilter> objects = filters(incident);
        ObjectScope wide = ObjectScope.deleted(objects, namespaces, List.of());
        RevisionRange window = incident.revisions();
        List<ObjectFilter> excluded =
                others(incident)
                        .flatMap(other -> other.deletions().stream())
                        .filter(other ->
                                window.contains(other.began().revision())
                                        && wide.contains(other.key()))
                        .map(other -> named(other.key()))
                        .distinct()
                        .toList();
        return ObjectScope.deleted(objects, namespaces, excluded);
    }

    /// Names no dependent, because a revert leaves an object to its controller unless it is named.
    private static List<ObjectFilter> filters(Incident incident) {
        ResourceKey first = incident.objects().getFirst();
        if (incident.wholeNamespace()) {
            return List.of();
        }
        if (first.namespace().isEmpty()) {
            Stream<ObjectFilter> kinds =
                    incident.objects().stream()
                            .skip(1)
                            .map(key -> ObjectFilter.named(key.qualifiedResource(), "", ""));
            return Stream.concat(Stream.of(named(first)), kinds.distinct()).toList();
        }
        return incident.revisions().count() == 1 && incident.objects().size() == 1
                ? List.of(named(first))
                : List.of();
    }

    private static ObjectFilter named(ResourceKey key) {
        return ObjectFilter.named(key.qualifiedResource(), "", key.name());
    }

    private static String namespace(ResourceKey key) {
        return ObjectRules.resource(key).equals("namespaces") ? key.name() : key.namespace();
    }

    /// Returns the other incidents that overlap one. This runs for each pair of incidents, so it
    /// allocates nothing for those that do not.
    private Stream<Incident> others(Incident incident) {
        var overlapping = new ArrayList<Incident>();
        for (Incident other : incidents) {
            if (other != incident && other.overlaps(incident)) {
                overlapping.add(other);
            }
        }
        return overlapping.stream();
    }

    /// A restore has one target, so objects with different beginnings need their own commands.
    private Remedy restores(Incident incident) {
        List<Deletion> deletions = incident.deletions();
        Optional<Deletion> container = incident.container();
        if (container.filter(this::beganEarlier).isPresent()) {
            return restore(incident, container.get());
        }
        if (isOneRestoreOfNamespace(incident)) {
            return restore(
                    ObjectSelection.ofNamespace(namespace(deletions.getFirst().key())),
                    incident.first());
        }
        // A namespace or a definition includes what was deleted after its deletion began.
        int separate = container.map(deletions::indexOf).orElse(deletions.size());
        return new Remedy(
                Stream.concat(container.stream(), deletions.stream().limit(separate))
                        .flatMap(deletion -> restore(incident, deletion).steps().stream())
                        .toList());
    }

    /// The restore of a namespace creates all that is missing, as it was before the first deletion.
    private boolean isOneRestoreOfNamespace(Incident incident) {
        String namespace = incident.objects().getFirst().namespace();
        if (namespace.isEmpty() || incident.objects().size() == 1) {
            return false;
        }
        boolean unchanged =
                incident.deletions().stream()
                        .allMatch(deletion ->
                                deletion.written() < incident.first().revision()
                                        && !beganEarlier(deletion));
        return unchanged && isLast(incident, key -> namespace(key).equals(namespace));
    }

    /// Returns whether no other incident has deleted such an object since this one began.
    private boolean isLast(Incident incident, Predicate<ResourceKey> objects) {
        if (!query.until().equals(Instant.MAX) || query.lastRevision() != Long.MAX_VALUE) {
            return false;
        }
        return incidents.subList(incidents.indexOf(incident) + 1, incidents.size()).stream()
                .noneMatch(later -> later.objects().stream().anyMatch(objects));
    }

    private Remedy restore(Incident incident, Deletion deletion) {
        ResourceKey key = deletion.key();
        var selection = new ObjectSelection(key.qualifiedResource(), key.namespace(), key.name());
        if (beganEarlier(deletion) && isLast(incident, key::equals)) {
            // Without a target, the restore finds the beginning of the last deletion.
            return Subcommand.KUBE_RESTORE
                    .on(cluster)
                    .withAll(selection.arguments())
                    .withAll(options);
        }
        return restore(selection, deletion.began());
    }

    private Remedy restore(ObjectSelection selection, Position began) {
        Interruption.check();
        return Subcommand.KUBE_RESTORE
                .on(cluster)
                .withAll(selection.arguments())
                .with(
                        "--to-revision",
                        (severalLineages ? began.lineage() + "@" : "") + (began.revision() - 1))
                .withAll(options);
    }
}
