package dev.quorate.restore.kubernetes;

import dev.quorate.backup.inspect.HistoryVisitor;
import dev.quorate.backup.inspect.KeyEvent;
import dev.quorate.backup.inspect.Timeline;
import dev.quorate.backup.inspect.TimelinePart;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.backup.kubernetes.ObjectGuard;
import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.backup.kubernetes.UnreadableValueException;
import dev.quorate.restore.keys.BackupKey;

import org.jspecify.annotations.Nullable;

import tools.jackson.databind.JsonNode;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.regex.Pattern;

/// Groups deletions of Kubernetes objects into incidents, and leaves out routine deletions. It
/// needs all changes with their values, because a deletion does not say what was deleted.
public final class IncidentDetector implements HistoryVisitor {
    /// The longest pause within an incident. Kubernetes deletes Pods after a grace period of 30s.
    private static final Duration PAUSE_MAX = Duration.ofSeconds(40);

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
    private long routine;
    private boolean kubernetes;

    /// @param owned whether the object has an owner
    /// @param began the change that made the object terminating
    private record Seen(boolean routine, boolean owned, Optional<KeyEvent> began) {}

    /// The properties of an object that may explain its deletion.
    private record Traits(boolean terminating, boolean controlled, boolean owned) {
        static Traits of(ResourceKey key, JsonNode object) {
            return new Traits(
                    ObjectRules.deletionRequested(object).isPresent(),
                    ObjectRules.controller(key, object).isPresent(),
                    !object.at("/metadata/ownerReferences").isEmpty());
        }
    }

    /// Related deletions: those in one namespace without a long pause, of a definition with its
    /// custom resources and their dependents, or of one cluster-scoped object.
    public static final class Incident {
        private final SequencedSet<ResourceKey> objects = new LinkedHashSet<>();
        private KeyEvent first;
        private Instant until;
        private boolean terminating;
        private boolean objectsFirst;

        private Incident(KeyEvent first) {
            this.first = first;
            this.until = first.notAfter();
        }

        public List<ResourceKey> objects() {
            return List.copyOf(objects);
        }

        /// Returns the change with which the deletion began.
        public KeyEvent first() {
            return first;
        }

        /// Returns whether the namespace or definition was still terminating at the end of the
        /// history.
        public boolean terminating() {
            return terminating;
        }

        /// Returns whether the namespace itself was deleted.
        public boolean wholeNamespace() {
            return objects.stream().anyMatch(IncidentDetector::isNamespace);
        }

        /// Returns the selection that restores the objects.
        public ObjectSelection selection() {
            var key = objects.getFirst();
            if (wholeNamespace() || (objects.size() > 1 && !ObjectRules.isContainer(key))) {
                return ObjectSelection.ofNamespace(isNamespace(key) ? key.name() : key.namespace());
            }
            return new ObjectSelection(key.qualifiedResource(), key.namespace(), key.name());
        }

        /// Returns whether objects were deleted before their namespace, as `kubectl delete -f` may
        /// do.
        public boolean objectsFirst() {
            return objectsFirst;
        }
    }

    public IncidentDetector(ObjectDecoder decoder) {
        this.decoder = decoder;
    }

    /// Returns the incidents, oldest first.
    public List<Incident> incidents() {
        return incidents.stream().filter(incident -> !incident.objects.isEmpty()).toList();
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
                .ifPresent(key -> {
                    if (change.kind() == KeyEvent.Kind.DELETED) {
                        deleted(key, change);
                    } else {
                        written(key, change);
                    }
                });
    }

    private void written(ResourceKey key, KeyEvent change) {
        kubernetes = kubernetes || BackupKey.isKubernetesObject(change.key(), change.value());
        if (ObjectRules.isTransient(key)) {
            return;
        }
        // Each `helm upgrade` deletes the Secret of the oldest release just before it adds one.
        var release = HELM_RELEASE.matcher(key.name());
        var last = open.get(key.namespace());
        if (change.kind() == KeyEvent.Kind.CREATED
                && release.matches()
                && last != null
                && last.objects.size() == 1) {
            var old = HELM_RELEASE.matcher(last.objects.getFirst().name());
            if (old.matches()
                    && old.group(1).equals(release.group(1))
                    && Integer.parseInt(old.group(2)) < Integer.parseInt(release.group(2))) {
                hide(last.objects.getFirst());
            }
        }
        try {
            var object = decoder.decode(change.key(), change.value());
            var traits = ObjectGuard.call(() -> Traits.of(key, object.json()));
            var earlier = Optional.ofNullable(seen.get(key)).flatMap(Seen::began);
            var began = earlier;
            if (earlier.isEmpty() && traits.terminating()) {
                began = Optional.of(change);
            }
            seen.put(
                    key,
                    new Seen(
                            traits.controlled() && ObjectRules.isReplica(key),
                            traits.owned(),
                            began));
            if (change.kind() == KeyEvent.Kind.CREATED
                    && (traits.controlled() || ObjectRules.service(key).isPresent())) {
                hide(key);
            }
            if (ObjectRules.isContainer(key) && earlier.isEmpty() && began.isPresent()) {
                var incident = add(key, false, change, change);
                incident.terminating = true;
                incident.objectsFirst = incident.objects.size() > 1;
            }
        } catch (UnreadableValueException unreadable) {
            // Encrypted values are normal, and this search does not need their keys.
            if (unreadable.kind() == UnreadableValueException.Kind.ENCODING
                    && warnings.size() < WARNINGS_MAX) {
                warnings.putIfAbsent(key, unreadable.warning(key));
            }
        }
    }

    private void deleted(ResourceKey key, KeyEvent change) {
        var known = Optional.ofNullable(seen.remove(key));
        // A deletion has no value. Without an earlier change, only the name shows a controller.
        if (ObjectRules.isTransient(key)
                || ObjectRules.service(key)
                        .map(deleted::get)
                        .filter(service -> isOpen(service, change))
                        .isPresent()
                || known.map(Seen::routine)
                        .orElseGet(() ->
                                ObjectRules.isReplica(key)
                                        && GENERATED
                                                .matcher(key.resource() + "/" + key.name())
                                                .matches())) {
            routine++;
        } else if (ObjectRules.isContainer(key)) {
            add(key, false, change, change).terminating = false;
            open.remove(key.name());
        } else {
            var began = known.flatMap(Seen::began).orElse(change);
            deleted.put(key, add(key, known.filter(Seen::owned).isPresent(), began, change));
            if (ObjectRules.resource(key).equals("services")) {
                hide(new ResourceKey("", "endpoints", key.namespace(), key.name()));
            }
        }
    }

    /// Counts the last deletion of an object as routine after all.
    private void hide(ResourceKey key) {
        var incident = deleted.remove(key);
        if (incident != null && incident.objects.remove(key)) {
            routine++;
        }
    }

    private static boolean isOpen(@Nullable Incident incident, KeyEvent change) {
        return incident != null
                && (incident.terminating
                        || (!incident.objects.isEmpty()
                                && !incident.until.plus(PAUSE_MAX).isBefore(change.notBefore())));
    }

    private Incident add(ResourceKey key, boolean owned, KeyEvent began, KeyEvent change) {
        var dependents = "dependents in " + key.namespace();
        var group = ObjectRules.isContainer(key) ? key.name() : key.namespace();
        var definition = open.get(key.qualifiedResource());
        if (!key.group().isEmpty() && definition != null) {
            group = key.qualifiedResource();
            open.put(dependents, definition);
        } else if (owned && !ObjectRules.isContainer(key) && isOpen(open.get(dependents), began)) {
            group = dependents;
        }
        var incident = group.isEmpty() ? null : open.get(group);
        if (incident == null || !isOpen(incident, began)) {
            incident = new Incident(began);
            incidents.add(incident);
            open.put(group, incident);
        }
        if (!(ObjectRules.isContainer(key) && incident.terminating)) {
            incident.objects.add(key);
        }
        incident.first = began.revision() < incident.first.revision() ? began : incident.first;
        incident.until = change.notAfter();
        return incident;
    }

    private static boolean isNamespace(ResourceKey key) {
        return ObjectRules.resource(key).equals("namespaces");
    }
}
