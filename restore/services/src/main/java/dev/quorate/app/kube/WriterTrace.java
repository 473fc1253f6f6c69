package dev.quorate.app.kube;

import dev.quorate.backup.kubernetes.DecodedObject;
import dev.quorate.backup.kubernetes.ObjectGuard;
import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.backup.kubernetes.UnreadableValueException;
import dev.quorate.restore.keys.BackupKey;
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
    private final ObjectComparison comparison;
    private final Set<ChangeAuthor> authors = new LinkedHashSet<>();

    /// In the order of the last change of each field.
    private final SequencedMap<Place, ChangeAuthor> fields = new LinkedHashMap<>();

    private final Set<Place> changedByClients = new HashSet<>();

    /// The last version, also across a deletion.
    private @Nullable DecodedObject previous;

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

    /// @param first the version at the earlier point, or null if the object did not exist
    WriterTrace(ResourceKey key, ObjectComparison comparison, @Nullable DecodedObject first) {
        this.key = key;
        this.comparison = comparison;
        this.previous = first;
    }

    /// Adds the next put. The puts must have no gap.
    void add(BackupKey put, DecodedObject object) throws UnreadableValueException {
        add(ObjectGuard.call(() -> write(put.version() == 1, object.json())));
        previous = object;
    }

    private ObjectComparison.Write write(boolean creation, ObjectNode after) {
        if (previous == null) {
            return new ObjectComparison.Write(
                    List.of(), ObjectChange.creation(key, after).author());
        }
        ObjectNode before = previous.json();
        if (creation) {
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
