package dev.quorate.app.kube;

import dev.quorate.backup.inspect.KeyEvent;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.backup.kubernetes.ObjectGuard;
import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.backup.kubernetes.UnreadableValueException;
import dev.quorate.restore.kubernetes.fields.ChangeAuthor;
import dev.quorate.restore.kubernetes.fields.FieldDifference;
import dev.quorate.restore.kubernetes.fields.FieldPath;
import dev.quorate.restore.kubernetes.revert.ObjectChange;

import org.jspecify.annotations.Nullable;

import tools.jackson.databind.node.ObjectNode;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;

/// Follows the revisions of one object between two points, and finds who changed which field.
final class WriterTrace {
    private final ResourceKey key;
    private final ObjectDecoder decoder;
    private final ObjectComparison comparison;
    private final long lastRevision;
    private final Set<ChangeAuthor> authors = new LinkedHashSet<>();

    /// In the order of the last change of each field.
    private final SequencedMap<Place, ChangeAuthor> fields = new LinkedHashMap<>();

    private final Set<Place> changedByClients = new HashSet<>();

    /// The last stored value, also across a deletion. It is encoded, which takes less heap.
    private byte @Nullable [] previous;

    private boolean unreadable;
    private boolean complete;

    /// @param order whether this is the order of a list's items, which says nothing about them
    private record Place(List<FieldPath.Step> steps, boolean order) {
        static Place of(FieldDifference field) {
            return new Place(field.path().steps(), field.reordered());
        }

        boolean overlaps(Place other) {
            if (order || other.order) {
                return equals(other);
            }
            int shared = Math.min(steps.size(), other.steps.size());
            return steps.subList(0, shared).equals(other.steps.subList(0, shared));
        }
    }

    /// @param first the value at the earlier point, or null if the object did not exist
    /// @param lastRevision that of the value at the later point
    WriterTrace(
            ResourceKey key,
            ObjectDecoder decoder,
            ObjectComparison comparison,
            byte @Nullable [] first,
            long lastRevision) {
        this.key = key;
        this.decoder = decoder;
        this.comparison = comparison;
        this.previous = first;
        this.lastRevision = lastRevision;
    }

    /// Adds the next revision. The revisions must have no gap.
    void add(KeyEvent event) {
        if (unreadable || complete || event.kind() == KeyEvent.Kind.DELETED) {
            return;
        }
        try {
            add(ObjectGuard.call(() -> write(event)));
            complete = event.revision() == lastRevision;
            previous = complete ? null : event.value();
        } catch (UnreadableValueException _) {
            // The two points may still be readable, and then tell what they can.
            unreadable = true;
        }
    }

    private ObjectComparison.Write write(KeyEvent event) throws UnreadableValueException {
        ObjectNode after = decoder.decode(event.key(), event.value()).json();
        if (previous == null) {
            return new ObjectComparison.Write(
                    List.of(), ObjectChange.creation(key, after).author());
        }
        ObjectNode before = decoder.decode(event.key(), previous).json();
        if (event.kind() == KeyEvent.Kind.CREATED) {
            return new ObjectComparison.Write(
                    comparison.fields(before, after), ObjectChange.creation(key, after).author());
        }
        return comparison.write(before, after);
    }

    private void add(ObjectComparison.Write write) {
        authors.add(write.author());
        for (FieldDifference field : write.fields()) {
            fields.putLast(Place.of(field), write.author());
            if (!write.author().controller()) {
                changedByClients.add(Place.of(field));
            }
        }
    }

    /// Returns whether every revision up to the later point has been read.
    boolean isComplete() {
        return complete;
    }

    /// Returns the authors of the revisions, in the order of their first write.
    List<ChangeAuthor> authors() {
        return List.copyOf(authors);
    }

    /// Returns who changed a field last. It is a controller's work only if no client changed it
    /// too.
    ChangeAuthor author(FieldDifference field) {
        Place place = Place.of(field);
        for (Map.Entry<Place, ChangeAuthor> change : fields.reversed().entrySet()) {
            if (change.getKey().overlaps(place)) {
                return new ChangeAuthor(
                        change.getValue().writer(),
                        changedByClients.stream().noneMatch(place::overlaps));
            }
        }
        return ChangeAuthor.UNKNOWN;
    }
}
