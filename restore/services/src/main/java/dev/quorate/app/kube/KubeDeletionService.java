package dev.quorate.app.kube;

import com.fasterxml.jackson.annotation.JsonIgnore;

import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.HistoryEntry;
import dev.quorate.app.backup.KeyHistoryService;
import dev.quorate.app.backup.TrustedHistory;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.inspect.HistoryQuery;
import dev.quorate.backup.inspect.TimelinePart;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.restore.kubernetes.IncidentCommands;
import dev.quorate.restore.kubernetes.IncidentDetector;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Finds deletions of Kubernetes objects in the key history.
public final class KubeDeletionService {
    private final TrustedHistory history;
    private final KeyHistoryService keys;

    public KubeDeletionService(TrustedHistory history, KeyHistoryService keys) {
        this.history = history;
        this.keys = keys;
    }

    /// Related deletions, and the command that undoes them.
    ///
    /// @param summary what was deleted, such as `namespace shop`
    /// @param objects the deleted objects, without those whose deletion is routine
    /// @param timed false if `time` is only an upper bound
    /// @param revisionBefore the last revision before the first of the changes that were searched
    /// @param restore one `kube revert`, or one or more `kube restore` commands
    public record Incident(
            String summary,
            List<ResourceKey> objects,
            Instant time,
            boolean timed,
            LineageId lineage,
            long revisionBefore,
            Remedy restore) {}

    /// @param items oldest first
    /// @param routine the number of deletions that were left out
    /// @param warnings the objects whose values are malformed
    /// @param newest the newest part of the history; later changes were not searched
    /// @param kubernetes whether the searched history has values that an API server wrote
    public record Incidents(
            List<Incident> items,
            long routine,
            List<HistoryEntry.UnknownChanges> gaps,
            List<String> warnings,
            @JsonIgnore Optional<TimelinePart> newest,
            @JsonIgnore boolean kubernetes) {}

    /// @param options appended to the restore commands
    public Incidents find(
            HistoryQuery query,
            ObjectDecoder decoder,
            List<String> options,
            ProgressListener progress)
            throws IOException, InterruptedException {
        var detector = new IncidentDetector(decoder);
        var newest = keys.read(query.withValues(), detector, progress);
        var commands =
                new IncidentCommands(
                        history.name(),
                        detector.incidents(),
                        query,
                        keys.liveHistory(progress),
                        history.all().backups().hasSeveralLineages(),
                        options);
        var items = new ArrayList<Incident>();
        for (var incident : commands.incidents()) {
            var first = incident.first();
            items.add(
                    new Incident(
                            summary(incident),
                            incident.objects(),
                            first.notAfter(),
                            first.timed(),
                            first.lineage(),
                            first.revision() - 1,
                            commands.undo(incident)));
        }
        return new Incidents(
                items,
                detector.routine(),
                detector.gaps().stream().map(HistoryEntry::of).toList(),
                detector.warnings(),
                newest,
                detector.sawKubernetes());
    }

    private static String summary(IncidentDetector.Incident incident) {
        var objects = incident.objects();
        if (incident.wholeNamespace()) {
            return "namespace "
                    + Text.printable(incident.container().orElseThrow().key().name())
                    + (incident.terminating() ? " (terminating)" : "");
        }
        var resources =
                objects.stream()
                        .map(ResourceKey::resource)
                        .distinct()
                        .sorted()
                        .collect(Collectors.joining(", "));
        return objects.size() == 1 || incident.container().isPresent()
                ? objects.getFirst().text()
                : Text.printable(resources + " in namespace " + objects.getFirst().namespace());
    }
}
