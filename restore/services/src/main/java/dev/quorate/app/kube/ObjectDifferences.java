package dev.quorate.app.kube;

import dev.quorate.app.kube.ChangeReport.Difference;
import dev.quorate.app.kube.ChangeReport.WrittenField;
import dev.quorate.app.kube.ObjectPresenter.FieldChange;
import dev.quorate.backup.kubernetes.DecodedObject;
import dev.quorate.backup.kubernetes.ObjectGuard;
import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.backup.kubernetes.UnreadableValueException;
import dev.quorate.restore.keys.BackupKey;
import dev.quorate.restore.kubernetes.ObjectRules;
import dev.quorate.restore.kubernetes.fields.ChangeAuthor;
import dev.quorate.restore.kubernetes.fields.FieldDifference;
import dev.quorate.restore.kubernetes.fields.FieldOwners;
import dev.quorate.restore.kubernetes.revert.ObjectChange;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/// Describes the objects that differ between two points, and counts the work of controllers instead
/// of listing it.
final class ObjectDifferences {
    private static final Set<String> OWNERS = Set.of("ownerReferences");

    private final ObjectQuery query;
    private final @Nullable PutsBetween puts;
    private final boolean allFields;

    /// Whether the objects of controllers are only counted.
    private final boolean counting;

    private final Set<String> warnings = new LinkedHashSet<>();
    private long controllerChanges;
    private boolean untracedWriters;

    /// @param puts null unless the later point follows the earlier one in one history
    ObjectDifferences(ObjectQuery query, @Nullable PutsBetween puts) {
        this.query = query;
        this.puts = puts;
        this.allFields = query.presenter().allFields();
        this.counting = !allFields && query.filter().name().isEmpty();
    }

    /// Returns whether the puts between the points can tell more about an object's writers.
    boolean needsPuts(ChangedObject object) throws IOException {
        if (object.later() == null || (counting && ObjectRules.isTransient(object.key()))) {
            return false;
        }
        BackupKey later = object.later().read();
        if (object.earlier() == null) {
            return !isCounted(object.key(), later);
        }
        BackupKey earlier = object.earlier().read();
        return !earlier.precedes(later) && !isCounted(object.key(), earlier);
    }

    /// Returns whether the metadata alone shows that an object is left to its controller.
    private boolean isCounted(ResourceKey key, BackupKey stored) {
        try {
            return counting
                    && ObjectGuard.call(() -> {
                        var object =
                                query.decoder()
                                        .decodeMetadata(stored.key(), stored.value(), OWNERS);
                        return ObjectRules.controller(key, object.json()).isPresent();
                    });
        } catch (UnreadableValueException _) {
            return false;
        }
    }

    ChangeReport report(List<ChangedObject> changed, ReportItems<Difference> items)
            throws IOException {
        for (ChangedObject object : changed) {
            describe(object).ifPresent(items::add);
        }
        return new ChangeReport(controllerChanges, List.copyOf(warnings));
    }

    /// Returns whether the writers of an object were taken from its two versions alone.
    boolean hasUntracedWriters() {
        return untracedWriters;
    }

    private Optional<Difference> describe(ChangedObject object) throws IOException {
        ResourceKey key = object.key();
        if (countIfControlled(ObjectRules.isTransient(key))) {
            return Optional.empty();
        }
        BackupKey first = Objects.requireNonNullElse(object.earlier(), object.later()).read();
        // Nearly all Pods have a controller, and then need not be decoded.
        if (countIfControlled(ObjectRules.isReplica(key) && isCounted(key, first))) {
            return Optional.empty();
        }
        if (object.earlier() == null) {
            return creation(key, first);
        }
        if (object.later() == null) {
            return deletion(key, first);
        }
        return update(key, first, object.later().read());
    }

    private boolean countIfControlled(boolean controlled) {
        boolean leftOut = controlled && counting;
        if (leftOut) {
            controllerChanges++;
        }
        return leftOut;
    }

    /// No field of a created or deleted object is shown, so an unreadable one needs no warning.
    private Optional<Difference> creation(ResourceKey key, BackupKey stored) throws IOException {
        try {
            DecodedObject object = query.decoder().decode(stored.key(), stored.value());
            ObjectChange change = ObjectGuard.call(() -> ObjectChange.creation(key, object.json()));
            if (countIfControlled(ObjectGuard.call(change::isOfControlledObject))) {
                return Optional.empty();
            }
            var trace = new WriterTrace(key, new ObjectComparison(allFields), null);
            List<ChangeAuthor> authors =
                    follow(key, trace, stored, object) ? trace.authors() : List.of(change.author());
            if (countIfControlled(authors.stream().allMatch(ChangeAuthor::controller))) {
                return Optional.empty();
            }
            return Optional.of(new Difference(key, "create", writers(authors), List.of()));
        } catch (UnreadableValueException _) {
            return withoutWriter(key, "create");
        }
    }

    private Optional<Difference> deletion(ResourceKey key, BackupKey stored) {
        try {
            DecodedObject object = query.decoder().decode(stored.key(), stored.value());
            boolean controlled =
                    ObjectGuard.call(
                            () -> ObjectChange.deletion(key, object.json()).isOfControlledObject());
            return countIfControlled(controlled) ? Optional.empty() : withoutWriter(key, "delete");
        } catch (UnreadableValueException _) {
            return withoutWriter(key, "delete");
        }
    }

    private Optional<Difference> update(ResourceKey key, BackupKey earlier, BackupKey later)
            throws IOException {
        try {
            DecodedObject before = query.decode(key, earlier.key(), earlier.value(), warnings);
            DecodedObject after = query.decode(key, later.key(), later.value(), warnings);
            return ObjectGuard.call(() -> update(key, earlier, before, later, after));
        } catch (UnreadableValueException unreadable) {
            warnings.add(unreadable.warning(key));
            return withoutWriter(key, "update");
        }
    }

    private Optional<Difference> update(
            ResourceKey key,
            BackupKey earlier,
            DecodedObject before,
            BackupKey later,
            DecodedObject after)
            throws IOException, UnreadableValueException {
        if (countIfControlled(ObjectRules.controller(key, before.json()).isPresent())) {
            return Optional.empty();
        }
        var comparison = new ObjectComparison(allFields);
        List<FieldDifference> fields = comparison.fields(before.json(), after.json());
        if (fields.isEmpty()) {
            if (ObjectComparison.differInControllersFields(before.json(), after.json())) {
                controllerChanges++;
            }
            return Optional.empty();
        }

        var trace = new WriterTrace(key, comparison, before);
        if (puts != null && earlier.precedes(later)) {
            trace.add(later, after);
        } else if (!follow(key, trace, later, after)) {
            FieldOwners owners = FieldOwners.of(after.json());
            return shown(key, fields, field -> ObjectComparison.owner(field, owners), null);
        }
        return shown(key, fields, trace::author, trace.authors());
    }

    /// Adds the puts up to the later point to a trace, and returns whether it has them all.
    private boolean follow(
            ResourceKey key, WriterTrace trace, BackupKey last, DecodedObject decoded)
            throws IOException {
        if (puts != null) {
            try {
                for (long position : puts.take(key)) {
                    BackupKey put = puts.at(position);
                    if (put.modRevision() == last.modRevision()) {
                        trace.add(put, decoded);
                        return true;
                    }
                    trace.add(put, query.decoder().decode(put.key(), put.value()));
                }
            } catch (UnreadableValueException _) {
                // The two points are readable, and tell what they can.
            }
        }
        untracedWriters = true;
        return false;
    }

    /// @param allAuthors those of every put; null if only the authors of the fields are known
    private Optional<Difference> shown(
            ResourceKey key,
            List<FieldDifference> changed,
            Function<FieldDifference, ChangeAuthor> authorOf,
            @Nullable List<ChangeAuthor> allAuthors) {
        var fields = new ArrayList<FieldDifference>();
        var authors = new LinkedHashMap<String, ChangeAuthor>();
        for (FieldDifference field : changed) {
            ChangeAuthor author = authorOf.apply(field);
            if (author.controller() && !allFields) {
                controllerChanges++;
            } else {
                fields.add(field);
                authors.put(field.text(), author);
            }
        }
        if (fields.isEmpty()) {
            return Optional.empty();
        }

        var changes = new ArrayList<WrittenField>();
        for (FieldChange change : query.presenter().shown(key, fields)) {
            changes.add(
                    new WrittenField(
                            change, Objects.requireNonNull(authors.get(change.path())).writer()));
        }
        List<String> writers = writers(allAuthors == null ? authors.values() : allAuthors);
        return Optional.of(new Difference(key, "update", writers, changes));
    }

    private static Optional<Difference> withoutWriter(ResourceKey key, String op) {
        return Optional.of(new Difference(key, op, List.of(), List.of()));
    }

    private List<String> writers(Collection<ChangeAuthor> authors) {
        return authors.stream()
                .filter(author -> allFields || !author.controller())
                .flatMap(author -> author.writer().stream())
                .distinct()
                .toList();
    }
}
