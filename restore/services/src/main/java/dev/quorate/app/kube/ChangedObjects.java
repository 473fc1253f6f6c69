package dev.quorate.app.kube;

import dev.quorate.app.kube.ChangeReport.Difference;
import dev.quorate.app.kube.ChangeReport.WrittenField;
import dev.quorate.app.kube.ObjectPresenter.FieldChange;
import dev.quorate.backup.inspect.KeyEvent;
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

import tools.jackson.databind.node.ObjectNode;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/// Collects the objects that differ between two points, and counts the work of controllers instead
/// of listing it.
final class ChangedObjects {
    private final ObjectQuery query;
    private final boolean allFields;
    private final boolean named;
    private final List<Difference> withoutWriter = new ArrayList<>();
    private final Map<ResourceKey, Written> written = new HashMap<>();
    private final Set<String> warnings = new LinkedHashSet<>();
    private long controllerChanges;

    /// An object that was created or updated. Its authors are those that the two points tell, and
    /// serve if the trace stays incomplete.
    private sealed interface Written {
        WriterTrace trace();
    }

    private record Created(ChangeAuthor author, WriterTrace trace) implements Written {}

    private record Updated(Map<FieldDifference, ChangeAuthor> fields, WriterTrace trace)
            implements Written {}

    ChangedObjects(ObjectQuery query) {
        this.query = query;
        this.allFields = query.presenter().allFields();
        this.named = !query.filter().name().isEmpty();
    }

    /// Counts an event, a lease or the like, which needs no decoding. Returns false for any object
    /// that must be added.
    boolean countIfTransient(ResourceKey key) {
        return countIfControlled(ObjectRules.isTransient(key));
    }

    private boolean countIfControlled(boolean controlled) {
        boolean leftOut = controlled && !allFields && !named;
        if (leftOut) {
            controllerChanges++;
        }
        return leftOut;
    }

    /// No field of a created or deleted object is shown, so an unreadable one needs no warning.
    void addCreated(ResourceKey key, BackupKey stored) {
        try {
            DecodedObject object = query.decoder().decode(stored.key(), stored.value());
            ObjectChange change = ObjectGuard.call(() -> ObjectChange.creation(key, object.json()));
            if (!countIfControlled(ObjectGuard.call(change::isOfControlledObject))) {
                var comparison = new ObjectComparison(key, allFields);
                var trace =
                        new WriterTrace(
                                key, query.decoder(), comparison, null, stored.modRevision());
                written.put(key, new Created(change.author(), trace));
            }
        } catch (UnreadableValueException _) {
            addWithoutWriter(key, "create");
        }
    }

    void addDeleted(ResourceKey key, BackupKey stored) {
        try {
            DecodedObject object = query.decoder().decode(stored.key(), stored.value());
            boolean controlled =
                    ObjectGuard.call(
                            () -> ObjectChange.deletion(key, object.json()).isOfControlledObject());
            if (!countIfControlled(controlled)) {
                addWithoutWriter(key, "delete");
            }
        } catch (UnreadableValueException _) {
            addWithoutWriter(key, "delete");
        }
    }

    void addUpdated(ResourceKey key, BackupKey earlier, BackupKey later) {
        try {
            DecodedObject before = query.decode(key, earlier.key(), earlier.value(), warnings);
            DecodedObject after = query.decode(key, later.key(), later.value(), warnings);
            boolean controlled =
                    ObjectGuard.call(
                            () -> ObjectChange.creation(key, before.json()).isOfControlledObject());
            if (countIfControlled(controlled)) {
                return;
            }
            var comparison = new ObjectComparison(key, allFields);
            Map<FieldDifference, ChangeAuthor> fields =
                    ObjectGuard.call(() -> ownedFields(comparison, before.json(), after.json()));
            if (!fields.isEmpty()) {
                var trace =
                        new WriterTrace(
                                key,
                                query.decoder(),
                                comparison,
                                earlier.value(),
                                later.modRevision());
                written.put(key, new Updated(fields, trace));
            } else if (ObjectGuard.call(
                    () ->
                            ObjectComparison.differInControllersFields(
                                    before.json(), after.json()))) {
                controllerChanges++;
            }
        } catch (UnreadableValueException unreadable) {
            warnings.add(unreadable.warning(key));
            addWithoutWriter(key, "update");
        }
    }

    private static Map<FieldDifference, ChangeAuthor> ownedFields(
            ObjectComparison comparison, ObjectNode before, ObjectNode after) {
        FieldOwners owners = FieldOwners.of(after);
        var fields = new LinkedHashMap<FieldDifference, ChangeAuthor>();
        for (FieldDifference field : comparison.fields(before, after)) {
            fields.put(field, ObjectComparison.owner(field, owners));
        }
        return fields;
    }

    private void addWithoutWriter(ResourceKey key, String op) {
        withoutWriter.add(new Difference(key, op, List.of(), List.of()));
    }

    /// Returns whether the revisions between the points can tell more.
    boolean needsRevisions() {
        return !written.isEmpty();
    }

    /// Adds the next revision between the points. The revisions must have no gap.
    void addRevision(KeyEvent event) {
        query.decoder()
                .key(event.key())
                .map(written::get)
                .ifPresent(object -> object.trace().add(event));
    }

    /// Ends the comparison.
    ChangeReport<Difference> report() {
        var items = new ArrayList<>(withoutWriter);
        written.forEach((key, object) -> {
            Optional<Difference> shown =
                    switch (object) {
                        case Created created -> creation(key, created);
                        case Updated updated -> update(key, updated);
                    };
            shown.ifPresent(items::add);
        });
        items.sort(Comparator.comparing(Difference::key, ObjectQuery.ORDER));
        return new ChangeReport<>(items, controllerChanges, List.copyOf(warnings));
    }

    private Optional<Difference> creation(ResourceKey key, Created created) {
        List<ChangeAuthor> authors =
                created.trace().isComplete()
                        ? created.trace().authors()
                        : List.of(created.author());
        if (countIfControlled(authors.stream().allMatch(ChangeAuthor::controller))) {
            return Optional.empty();
        }
        return Optional.of(new Difference(key, "create", writers(authors), List.of()));
    }

    private Optional<Difference> update(ResourceKey key, Updated updated) {
        WriterTrace trace = updated.trace();
        var fields = new ArrayList<FieldDifference>();
        var authors = new LinkedHashMap<String, ChangeAuthor>();
        updated.fields()
                .forEach((field, owner) -> {
                    ChangeAuthor author = trace.isComplete() ? trace.author(field) : owner;
                    if (author.controller() && !allFields) {
                        controllerChanges++;
                    } else {
                        fields.add(field);
                        authors.put(field.text(), author);
                    }
                });
        if (fields.isEmpty()) {
            return Optional.empty();
        }

        var changes = new ArrayList<WrittenField>();
        for (FieldChange change : query.presenter().shown(key, fields)) {
            changes.add(
                    new WrittenField(
                            change, Objects.requireNonNull(authors.get(change.path())).writer()));
        }
        List<String> writers = writers(trace.isComplete() ? trace.authors() : authors.values());
        return Optional.of(new Difference(key, "update", writers, changes));
    }

    private List<String> writers(Collection<ChangeAuthor> authors) {
        return authors.stream()
                .filter(author -> allFields || !author.controller())
                .flatMap(author -> author.writer().stream())
                .distinct()
                .toList();
    }
}
