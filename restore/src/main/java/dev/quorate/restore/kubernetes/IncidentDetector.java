package dev.quorate.restore.kubernetes;

import dev.quorate.backup.inspect.HistoryVisitor;
import dev.quorate.backup.inspect.KeyEvent;
import dev.quorate.backup.inspect.RevisionRange;
import dev.quorate.backup.inspect.Timeline;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.backup.kubernetes.ObjectKey;
import dev.quorate.backup.kubernetes.UnreadableValueException;
import dev.quorate.restore.keys.BackupKey;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Groups deletions of Kubernetes objects into incidents, and leaves out routine deletions. It
/// needs all changes with their values, because a deletion does not say what was deleted.
public final class IncidentDetector implements HistoryVisitor {
    /// The longest pause within an incident. Kubernetes deletes Pods after a grace period of 30s.
    private static final Duration PAUSE_MAX = Duration.ofSeconds(40);

    /// Kinds that usually belong to a controller. They are routine unless a change shows otherwise.
    private static final Set<String> CONTROLLED =
            Set.of("pods", "replicasets", "controllerrevisions", "jobs", "endpointslices");

    private final ObjectDecoder decoder;
    private final List<Incident> incidents = new ArrayList<>();
    private final List<RevisionRange.Missing> gaps = new ArrayList<>();
    private final Map<ObjectKey, Seen> seen = new HashMap<>();
    private final Map<String, Incident> open = new HashMap<>();
    private long routine;
    private boolean kubernetes;

    /// @param began the change that made the object terminating
    private record Seen(boolean routine, Optional<KeyEvent> began) {}

    /// Related deletions: those in one namespace without a long pause, of a definition and its
    /// custom resources, or of one cluster-scoped object.
    public static final class Incident {
        private final List<ObjectKey> objects = new ArrayList<>();
        private KeyEvent first;
        private Instant until;
        private boolean terminating;
        private boolean objectsFirst;

        private Incident(KeyEvent first) {
            this.first = first;
            this.until = first.notAfter();
        }

        public List<ObjectKey> objects() {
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
            return wholeNamespace() || (objects.size() > 1 && !isContainer(key))
                    ? ObjectSelection.ofNamespace(isNamespace(key) ? key.name() : key.namespace())
                    : new ObjectSelection(key.qualifiedResource(), key.namespace(), key.name());
        }

        /// Returns whether objects were deleted before their namespace, as `kubectl delete -f` may
        /// do.
        public boolean objectsFirst() {
            return objectsFirst;
        }

        /// Each `helm upgrade` deletes the Secret of the oldest release.
        private boolean isHelmCleanup() {
            return objects.size() == 1 && objects.getFirst().name().startsWith("sh.helm.release.");
        }
    }

    public IncidentDetector(ObjectDecoder decoder) {
        this.decoder = decoder;
    }

    /// Returns the incidents, oldest first.
    public List<Incident> incidents() {
        return incidents.stream().filter(incident -> !incident.isHelmCleanup()).toList();
    }

    public List<RevisionRange.Missing> gaps() {
        return List.copyOf(gaps);
    }

    /// Returns the number of deletions that were left out.
    public long routine() {
        return routine + incidents.stream().filter(Incident::isHelmCleanup).count();
    }

    /// Returns whether any value was written by an API server. Other programs also use `/registry`.
    public boolean sawKubernetes() {
        return kubernetes;
    }

    @Override
    public void startLineage(Timeline.LineageHistory lineage) {
        seen.clear();
        open.clear();
    }

    @Override
    public void missing(RevisionRange.Missing gap) {
        gaps.add(gap);
    }

    @Override
    public void change(KeyEvent change) {
        ObjectKey.parse(change.key())
                .ifPresent(key -> {
                    if (change.kind() == KeyEvent.Kind.DELETED) {
                        deleted(key, change);
                    } else {
                        written(key, change);
                    }
                });
    }

    private void written(ObjectKey key, KeyEvent change) {
        kubernetes = kubernetes || BackupKey.isKubernetesObject(change.key(), change.value());
        if (ObjectRules.isTransient(key)) {
            return;
        }
        try {
            var object = decoder.decode(change.key(), change.value()).json();
            var previous = Optional.ofNullable(seen.get(key));
            var earlier = previous.flatMap(Seen::began);
            var began = earlier.or(() -> ObjectRules.deletionRequested(object).map(_ -> change));
            // The kubelet marks a terminating Pod as finished.
            var expected =
                    previous.filter(_ -> earlier.isPresent())
                            .map(Seen::routine)
                            .orElseGet(() ->
                                    ObjectRules.isFinished(key, object)
                                            || ObjectRules.isControlled(key, object));
            seen.put(key, new Seen(expected, began));
            if (isContainer(key) && earlier.isEmpty() && began.isPresent()) {
                var incident = add(key, change, change);
                incident.terminating = true;
                incident.objectsFirst = incident.objects.size() > 1;
            }
        } catch (UnreadableValueException unreadable) {
            // The deletion is then classified by its key alone.
        }
    }

    private void deleted(ObjectKey key, KeyEvent change) {
        var known = Optional.ofNullable(seen.remove(key));
        var resource = ObjectRules.resource(key);
        if (ObjectRules.isTransient(key)
                || resource.equals("endpoints")
                || known.map(Seen::routine).orElse(CONTROLLED.contains(resource))) {
            routine++;
        } else if (isContainer(key)) {
            add(key, change, change).terminating = false;
            open.remove(key.name());
        } else {
            add(key, known.flatMap(Seen::began).orElse(change), change);
        }
    }

    private Incident add(ObjectKey key, KeyEvent began, KeyEvent change) {
        var group =
                isContainer(key)
                        ? key.name()
                        : !key.group().isEmpty() && open.containsKey(key.qualifiedResource())
                                ? key.qualifiedResource()
                                : key.namespace();
        var incident = group.isEmpty() ? null : open.get(group);
        if (incident == null
                || (!incident.terminating
                        && incident.until.plus(PAUSE_MAX).isBefore(began.notBefore()))) {
            incident = new Incident(began);
            incidents.add(incident);
            open.put(group, incident);
        }
        if (!(isContainer(key) && incident.terminating)) {
            incident.objects.add(key);
        }
        incident.first = began.revision() < incident.first.revision() ? began : incident.first;
        incident.until = change.notAfter();
        return incident;
    }

    /// Returns whether deleting the object deletes the objects in it, or of its kind.
    private static boolean isContainer(ObjectKey key) {
        return ObjectRules.resource(key).matches("namespaces|customresourcedefinitions");
    }

    private static boolean isNamespace(ObjectKey key) {
        return ObjectRules.resource(key).equals("namespaces");
    }
}
