package dev.quorate.restore.kubernetes;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.inspect.HistoryVisitor;
import dev.quorate.backup.inspect.KeyEvent;
import dev.quorate.backup.inspect.Timeline;
import dev.quorate.backup.inspect.TimelinePart;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.backup.kubernetes.ObjectGuard;
import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.backup.kubernetes.UnreadableValueException;
import dev.quorate.restore.keys.BackupKey;

import tools.jackson.databind.JsonNode;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.regex.Pattern;

/// Groups deletions of Kubernetes objects into incidents, and leaves out routine deletions. It
/// needs all changes with their values, because a deletion does not say what was deleted.
public final class IncidentDetector implements HistoryVisitor {
    /// The longest pause between the beginnings of two deletions that one command has made. Two
    /// incidents only cost a second command, but a merged one revives what was deleted on purpose.
    private static final Duration PAUSE_MAX = Duration.ofSeconds(5);

    /// How long the garbage collector may take to delete an object after its owner.
    private static final Duration COLLECTION_MAX = Duration.ofSeconds(40);

    /// Renewed every two seconds, so it measures a pause between changes that have no exact time.
    private static final ResourceKey HEARTBEAT =
            new ResourceKey("", "leases", "kube-system", "kube-controller-manager");

    private static final int PAUSE_HEARTBEATS_MAX = 3;

    /// The suffixes that controllers add to names: a hash, or the minute of a CronJob's run.
    private static final Pattern GENERATED =
            Pattern.compile("jobs/.*-(29|[3-9]\\d)\\d{6}|(?!jobs/).*-[b-df-hj-np-tv-xz24-9]{5,10}");

    private static final Pattern HELM_RELEASE =
            Pattern.compile("(sh\\.helm\\.release\\..*\\.v)(\\d{1,9})");

    private static final int WARNINGS_MAX = 100;

    private final ObjectDecoder decoder;
    private final List<Incident> incidents = new ArrayList<>();
    private final List<TimelinePart.Missing> gaps = new ArrayList<>();
    private final Map<ResourceKey, Seen> seen = new HashMap<>();
    private final Map<String, Incident> open = new HashMap<>();
    private final Map<ResourceKey, Incident> deleted = new HashMap<>();
    private final Map<ResourceKey, String> warnings = new LinkedHashMap<>();
    private final Map<String, String> parts = new HashMap<>();
    private long routine;
    private long heartbeats;
    private boolean kubernetes;

    /// @param owners the names of the object's owners
    /// @param written the revision of the last put before its deletion, or 0
    /// @param terminating whether its deletion has begun
    private record Seen(boolean routine, List<String> owners, long written, boolean terminating) {
        static final Seen NEVER = new Seen(false, List.of(), 0, false);
    }

    /// The properties of an object that may explain its deletion.
    private record Traits(Optional<Instant> requested, boolean controlled, List<String> owners) {
        static Traits of(ResourceKey key, JsonNode object) {
            return new Traits(
                    ObjectRules.deletionRequested(object),
                    ObjectRules.controller(key, object).isPresent(),
                    object.path("metadata").path("ownerReferences").findValuesAsString("name"));
        }
    }

    /// The place of a change in the history. A [KeyEvent] would also hold the object's value.
    ///
    /// @param timed false if the times bound a longer range of revisions
    public record Position(
            LineageId lineage, long revision, Instant notBefore, Instant notAfter, boolean timed) {
        static Position of(KeyEvent change) {
            return new Position(
                    change.lineage(),
                    change.revision(),
                    change.notBefore(),
                    change.notAfter(),
                    change.timed());
        }
    }

    /// The deletion of one object.
    ///
    /// @param began the first of its changes that was searched
    /// @param written the revision of the object's last earlier put, or 0 if none was searched
    /// @param requested the time in the object, if it was terminating
    public record Deletion(
            ResourceKey key, Position began, long written, Optional<Instant> requested) {
        /// Returns whether the deletion may have begun before the searched changes.
        ///
        /// @param since the start of the search
        public boolean beganBefore(Instant since) {
            if (written > 0) {
                return false;
            }
            // A namespace or a definition is always terminating first.
            return requested.map(since::isAfter).orElse(ObjectRules.isContainer(key));
        }
    }

    /// The deletions that one command has probably caused: those in one namespace without a pause,
    /// of a definition with its custom resources and their dependents, or of one cluster-scoped
    /// object.
    public static final class Incident {
        private final SequencedMap<ResourceKey, Deletion> deletions = new LinkedHashMap<>();
        private final Set<String> names = new HashSet<>();
        private final Position first;
        private Position lastBegan;
        private long heartbeatsAtLastBegan;
        private long lastRevision;
        private Instant until;
        private boolean terminating;

        /// Whether an object is gone, or a namespace or a definition is being emptied.
        private boolean effective;

        private Incident(Position first) {
            this.first = first;
            this.lastBegan = first;
            this.until = first.notAfter();
        }

        public List<ResourceKey> objects() {
            return List.copyOf(deletions.keySet());
        }

        /// Returns the deletions in the order in which they began.
        public List<Deletion> deletions() {
            return List.copyOf(deletions.values());
        }

        /// Returns the change with which the deletion began.
        public Position first() {
            return first;
        }

        /// Returns the revisions in which the deletions began, up to the end of the deletion of a
        /// namespace or a definition.
        public RevisionRange revisions() {
            return new RevisionRange(first.lineage(), first.revision(), lastRevision);
        }

        boolean overlaps(Incident other) {
            return first.revision() <= other.lastRevision
                    && lastRevision >= other.first.revision()
                    && first.lineage().equals(other.first.lineage());
        }

        /// Returns whether the namespace or definition was still terminating at the end of the
        /// history.
        public boolean terminating() {
            return terminating;
        }

        /// Returns the deletion of the namespace or the definition, if there is one.
        public Optional<Deletion> container() {
            return deletions.values().stream()
                    .filter(deletion -> ObjectRules.isContainer(deletion.key()))
                    .findFirst();
        }

        /// Returns whether the namespace itself was deleted.
        public boolean wholeNamespace() {
            return container().filter(deletion -> isNamespace(deletion.key())).isPresent();
        }
    }

    public IncidentDetector(ObjectDecoder decoder) {
        this.decoder = decoder;
    }

    /// Returns the incidents, oldest first.
    public List<Incident> incidents() {
        return incidents.stream()
                .filter(incident -> incident.effective && !incident.deletions.isEmpty())
                .toList();
    }

    public List<TimelinePart.Missing> gaps() {
        return List.copyOf(gaps);
    }

    /// Names the first 100 objects with a malformed value. Their deletions are classified by key.
    public List<String> warnings() {
        return kubernetes ? List.copyOf(warnings.values()) : List.of();
    }

    /// Returns the number of deletions that were left out.
    public long routine() {
        return routine;
    }

    /// Returns whether any value was written by an API server. Other programs also use `/registry`.
    public boolean sawKubernetes() {
        return kubernetes;
    }

    @Override
    public void startLineage(Timeline.LineageHistory lineage) {
        seen.clear();
        open.clear();
        deleted.clear();
    }

    @Override
    public void missing(TimelinePart.Missing gap) {
        gaps.add(gap);
    }

    @Override
    public void change(KeyEvent change) {
        decoder.key(change.key())
                .map(this::compact)
                .ifPresent(key -> {
                    if (change.kind() == KeyEvent.Kind.DELETED) {
                        deleted(key, change);
                    } else {
                        written(key, change);
                    }
                });
    }

    /// Returns a key that shares its repeated parts with the other keys that are held.
    private ResourceKey compact(ResourceKey key) {
        return new ResourceKey(
                shared(key.group()), shared(key.resource()), shared(key.namespace()), key.name());
    }

    private String shared(String part) {
        return parts.computeIfAbsent(part, first -> first);
    }

    private void written(ResourceKey key, KeyEvent change) {
        kubernetes = kubernetes || BackupKey.isKubernetesObject(change.key(), change.value());
        if (key.equals(HEARTBEAT)) {
            heartbeats++;
        }
        if (ObjectRules.isTransient(key)) {
            return;
        }
        if (change.kind() == KeyEvent.Kind.CREATED) {
            hideOlderHelmRelease(key);
        }
        // The removal of an earlier object with this name may be in a gap.
        var earlier =
                change.kind() == KeyEvent.Kind.CREATED
                        ? Seen.NEVER
                        : seen.getOrDefault(key, Seen.NEVER);
        try {
            var object =
                    decoder.decodeMetadata(
                            change.key(), change.value(), ObjectRules.DELETION_FIELDS);
            var traits = ObjectGuard.call(() -> Traits.of(key, object.json()));
            var replaced = traits.controlled() && ObjectRules.isReplica(key);
            var terminating = traits.requested().isPresent();
            var written = terminating ? earlier.written() : change.revision();
            // The owners of a replica do not matter, because its deletion is routine.
            List<String> owners = replaced ? List.of() : List.copyOf(traits.owners());
            var now = new Seen(replaced, owners, written, terminating);
            if (!earlier.terminating()) {
                seen.put(key, now);
            }
            if (change.kind() == KeyEvent.Kind.CREATED
                    && (traits.controlled() || ObjectRules.service(key).isPresent())) {
                hide(key);
            }
            if (terminating && !earlier.terminating() && !replaced) {
                begin(new Deletion(key, Position.of(change), written, traits.requested()), owners);
            }
        } catch (UnreadableValueException unreadable) {
            if (!earlier.terminating()) {
                seen.put(
                        key,
                        new Seen(earlier.routine(), earlier.owners(), change.revision(), false));
            }
            // Encrypted values are normal, and this search does not need their keys.
            if (unreadable.kind() == UnreadableValueException.Kind.ENCODING
                    && warnings.size() < WARNINGS_MAX) {
                warnings.putIfAbsent(key, unreadable.warning(key));
            }
        }
    }

    /// Each `helm upgrade` deletes the Secret of the oldest release just before it adds one.
    private void hideOlderHelmRelease(ResourceKey created) {
        var last = open.get(created.namespace());
        if (last == null || last.deletions.size() != 1) {
            return;
        }
        var release = HELM_RELEASE.matcher(created.name());
        var old = HELM_RELEASE.matcher(last.objects().getFirst().name());
        if (release.matches()
                && old.matches()
                && old.group(1).equals(release.group(1))
                && Integer.parseInt(old.group(2)) < Integer.parseInt(release.group(2))) {
            hide(last.objects().getFirst());
        }
    }

    private void deleted(ResourceKey key, KeyEvent change) {
        Seen known = Objects.requireNonNullElse(seen.remove(key), Seen.NEVER);
        // A deletion has no value. Without an earlier change, only the name shows a controller.
        boolean generated =
                known.equals(Seen.NEVER)
                        && ObjectRules.isReplica(key)
                        && GENERATED.matcher(key.resource() + "/" + key.name()).matches();
        if (ObjectRules.isTransient(key) || known.routine() || generated) {
            routine++;
            return;
        }
        if (!known.terminating()) {
            Incident ofService = ObjectRules.service(key).map(deleted::get).orElse(null);
            if (ofService != null && follows(ofService, Position.of(change))) {
                // No controller replaces the Endpoints of a Service without a selector.
                ofService.lastRevision = change.revision();
                routine++;
                return;
            }
            begin(
                    new Deletion(key, Position.of(change), known.written(), Optional.empty()),
                    known.owners());
        }
        end(key, change);
    }

    private void begin(Deletion deletion, List<String> owners) {
        ResourceKey key = deletion.key();
        Incident incident = incidentOf(deletion, owners);
        incident.deletions.put(key, deletion);
        incident.names.add(key.name());
        incident.lastBegan = deletion.began();
        incident.heartbeatsAtLastBegan = heartbeats;
        incident.lastRevision = deletion.began().revision();
        incident.until = deletion.began().notAfter();
        if (ObjectRules.isContainer(key)) {
            incident.terminating = true;
            incident.effective = true;
        }
        deleted.put(key, incident);
    }

    private void end(ResourceKey key, KeyEvent change) {
        Incident incident = deleted.get(key);
        if (incident == null) {
            return;
        }
        incident.effective = true;
        incident.until = change.notAfter();
        if (ObjectRules.isContainer(key)) {
            incident.terminating = false;
            incident.lastRevision = change.revision();
            open.remove(key.name());
            deleted.remove(key);
        } else if (ObjectRules.resource(key).equals("services")) {
            hide(new ResourceKey("", "endpoints", key.namespace(), key.name()));
        }
    }

    /// Counts the last deletion of an object as routine after all.
    private void hide(ResourceKey key) {
        var incident = deleted.remove(key);
        if (incident != null && incident.deletions.remove(key) != null) {
            routine++;
        }
    }

    /// Returns the incident that a deletion continues, or a new one.
    private Incident incidentOf(Deletion deletion, List<String> owners) {
        ResourceKey key = deletion.key();
        String dependents = "dependents in " + key.namespace();
        Incident definition = key.group().isEmpty() ? null : open.get(key.qualifiedResource());
        if (definition != null) {
            open.put(dependents, definition);
            return definition;
        }
        Incident ofOwner = open.get(dependents);
        if (ofOwner != null
                && !ObjectRules.isContainer(key)
                && collects(ofOwner, owners, deletion.began())) {
            return ofOwner;
        }

        String group = ObjectRules.isContainer(key) ? key.name() : key.namespace();
        Incident last = group.isEmpty() ? null : open.get(group);
        if (last != null
                && (continues(last, deletion) || collects(last, owners, deletion.began()))) {
            return last;
        }
        var incident = new Incident(deletion.began());
        incidents.add(incident);
        open.put(group, incident);
        return incident;
    }

    /// A command that deletes several objects does not update one of them in between.
    private boolean continues(Incident incident, Deletion next) {
        if (incident.terminating) {
            return true;
        }
        return !incident.deletions.isEmpty()
                && next.written() < incident.lastBegan.revision()
                && follows(incident, next.began());
    }

    private boolean follows(Incident incident, Position next) {
        Position last = incident.lastBegan;
        if (last.timed() && next.timed()) {
            return !last.notAfter().plus(PAUSE_MAX).isBefore(next.notAfter());
        }
        return !last.notAfter().plus(PAUSE_MAX).isBefore(next.notBefore())
                && heartbeats - incident.heartbeatsAtLastBegan <= PAUSE_HEARTBEATS_MAX;
    }

    /// Returns whether the garbage collector deletes an object because an owner is in the incident.
    private static boolean collects(Incident incident, List<String> owners, Position change) {
        return owners.stream().anyMatch(incident.names::contains)
                && (incident.terminating
                        || !incident.until.plus(COLLECTION_MAX).isBefore(change.notBefore()));
    }

    private static boolean isNamespace(ResourceKey key) {
        return ObjectRules.resource(key).equals("namespaces");
    }
}
