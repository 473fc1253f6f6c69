package dev.quorate.restore.kubernetes.revert;

import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.restore.kubernetes.ObjectRules;
import dev.quorate.restore.kubernetes.ObjectScope;
import dev.quorate.restore.kubernetes.fields.FieldDifference;
import dev.quorate.restore.kubernetes.fields.FieldOwners;
import dev.quorate.restore.kubernetes.fields.ObjectDiff;

import org.jspecify.annotations.Nullable;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Goes through the versions of one object, selects its changes, and decides how to take them back.
/// It reads and writes nothing.
public final class ObjectReplay {
    private final ResourceKey key;
    private final ObjectScope scope;
    private final ObjectDiff diff = new ObjectDiff();
    private final List<Optional<String>> writers = new ArrayList<>();
    private final List<String> unattributed = new ArrayList<>();
    private int controllerChanges;

    /// Empty while the object is absent or terminating.
    private Optional<ObjectNode> present;

    private Optional<ObjectNode> lastPresent;
    private Optional<ObjectNode> deleted = Optional.empty();
    private long revision;
    private boolean terminating;
    private boolean deletionBeganEarlier;
    private boolean deletionSelected;
    private boolean replaced;
    private long deletionEndedLater;

    /// A deletion in the window, which may turn out to be half of a replacement.
    private @Nullable ObjectChange heldDeletion;

    /// Null until a change is selected.
    private @Nullable RevertedObject reverted;

    /// @param initial the stored version before the window
    public ObjectReplay(ResourceKey key, ObjectScope scope, Optional<ObjectNode> initial) {
        this.key = key;
        this.scope = scope;
        this.terminating = initial.filter(ObjectRules::isTerminating).isPresent();
        this.present = terminating ? Optional.empty() : initial;
        this.lastPresent = present;
        initial.ifPresent(diff::withKeysOf);
    }

    /// Adds the next version.
    public void add(long at, ObjectNode stored, boolean inWindow) {
        if (ObjectRules.isTerminating(stored)) {
            addAbsence(at, true, inWindow);
            return;
        }
        diff.withKeysOf(stored);
        ObjectChange change =
                present.isPresent()
                        ? ObjectChange.update(key, present.get(), stored, diff)
                        : ObjectChange.creation(key, stored);
        advance(at, false, inWindow);
        add(change, inWindow);
    }

    /// Adds the removal of the object's key.
    public void addRemoval(long at, boolean inWindow) {
        addAbsence(at, false, inWindow);
    }

    private void addAbsence(long at, boolean stillTerminating, boolean inWindow) {
        advance(at, stillTerminating, inWindow);
        if (present.isPresent()) {
            add(ObjectChange.deletion(key, present.get()), inWindow);
        } else {
            continueDeletion(inWindow);
        }
    }

    private void advance(long at, boolean nowTerminating, boolean inWindow) {
        revision = at;
        terminating = nowTerminating;
        if (!inWindow) {
            releaseDeletion();
        }
    }

    private void add(ObjectChange change, boolean inWindow) {
        present = change.after();
        lastPresent = present.or(() -> lastPresent);
        deletionSelected = false;
        if (inWindow && present.isEmpty()) {
            heldDeletion = change;
        } else if (heldDeletion != null && isSelected(change)) {
            replace(heldDeletion, change);
        } else {
            releaseDeletion();
            process(change, inWindow);
        }
    }

    /// A deletion belongs to the window in which it begins.
    private void continueDeletion(boolean inWindow) {
        if (inWindow && lastPresent.isEmpty()) {
            deletionBeganEarlier = !terminating;
        } else if (!inWindow && deletionSelected) {
            deletionEndedLater = revision;
        }
    }

    /// Takes a deletion and a selected creation as one change, as `kubectl replace --force` makes.
    /// The deletion has no writer, and taking back only the creation would lose the object.
    private void replace(ObjectChange deletion, ObjectChange creation) {
        heldDeletion = null;
        replaced = true;
        deleted = deletion.before();
        writers.add(deletion.author().writer());
        writers.add(creation.author().writer());
        if (reverted == null) {
            reverted = new RevertedObject(deletion.before());
        }
        reverted.followAssigned(
                ObjectChange.update(
                        key,
                        deletion.before().orElseThrow(),
                        creation.after().orElseThrow(),
                        diff));
    }

    /// Ends the versions of the window.
    public void releaseDeletion() {
        ObjectChange deletion = heldDeletion;
        heldDeletion = null;
        if (deletion != null) {
            process(deletion, true);
        }
    }

    private void process(ObjectChange change, boolean inWindow) {
        if (inWindow) {
            count(change);
        }
        if (inWindow && isSelected(change)) {
            deletionSelected = change.after().isEmpty();
            if (deletionSelected) {
                deleted = change.before();
            }
            if (reverted == null || scope.deletionsOnly()) {
                reverted = new RevertedObject(change.before());
            }
        } else if (reverted != null) {
            reverted.follow(change);
        }
    }

    private void count(ObjectChange change) {
        if (!isInScope(change)) {
            return;
        }
        if (isControllersWork(change)) {
            controllerChanges++;
            return;
        }
        Optional<String> writer = change.author().writer();
        writers.add(writer);
        if (writer.isEmpty() && !scope.selects(change.author())) {
            unattributed.add(describe(change));
        }
    }

    private static String describe(ObjectChange change) {
        if (change.after().isEmpty()) {
            return "deleted";
        }
        if (change.before().isEmpty()) {
            return "created";
        }
        if (change.differences().isEmpty()) {
            return "owners of fields removed";
        }
        boolean removed =
                change.differences().stream().allMatch(field -> field.after().isMissingNode());
        return change.differences().stream()
                        .map(FieldDifference::text)
                        .collect(Collectors.joining(", "))
                + (removed ? " removed" : " changed");
    }

    private boolean isSelected(ObjectChange change) {
        return isInScope(change) && !isControllersWork(change) && scope.selects(change.author());
    }

    /// The labels count before or after a change, which may have set or removed them.
    private boolean isInScope(ObjectChange change) {
        if (scope.deletionsOnly() && change.after().isPresent()) {
            return false;
        }
        return Stream.concat(change.before().stream(), change.after().stream())
                .anyMatch(scope.labels()::matches);
    }

    private boolean isControllersWork(ObjectChange change) {
        return change.author().controller() || (change.isOfControlledObject() && !scope.names(key));
    }

    /// Adds the object as the API server has it now, unless that is the last version.
    public void addLive(ObjectNode live) {
        long version = live.at("/metadata/resourceVersion").asLong(0);
        if (version == revision) {
            return;
        }
        if (present.isPresent() && !uid(live).equals(uid(present.get()))) {
            addRemoval(version, false);
        }
        add(version, live, false);
    }

    /// Notes that the API server does not have the object.
    public void addMissing() {
        if (present.isPresent()) {
            addRemoval(revision, false);
        }
        terminating = false;
    }

    private static JsonNode uid(JsonNode object) {
        return object.at("/metadata/uid");
    }

    /// Returns whether the object has a selected change.
    public boolean isSelected() {
        return reverted != null;
    }

    /// Returns whether the object exists after the last version.
    public boolean isPresent() {
        return present.isPresent();
    }

    /// Returns whether the object would not exist without the selected changes.
    public boolean isCreated() {
        return Objects.requireNonNull(reverted).content(true).isEmpty();
    }

    /// Returns whether a selected creation has followed a deletion.
    public boolean isReplaced() {
        return replaced;
    }

    /// Returns the version before the last selected deletion.
    public Optional<ObjectNode> deleted() {
        return deleted;
    }

    /// Returns the last version that was not terminating.
    public Optional<ObjectNode> lastPresent() {
        return lastPresent;
    }

    /// Returns the writer of each change in the scope that is not a controller's.
    public List<Optional<String>> writers() {
        return List.copyOf(writers);
    }

    /// Describes the changes that are not selected only because they have no writer.
    public List<String> unattributed() {
        return List.copyOf(unattributed);
    }

    public int controllerChanges() {
        return controllerChanges;
    }

    /// Returns whether the window has only the end of a deletion.
    public boolean deletionBeganEarlier() {
        return deletionBeganEarlier;
    }

    /// Returns the last revision of a selected deletion that continued after the window, or 0.
    public long deletionEndedLater() {
        return deletionEndedLater;
    }

    /// Describes the work of others that the revert would discard; empty if there is none.
    public Optional<String> conflict() {
        RevertedObject object = Objects.requireNonNull(reverted);
        if (object.existenceConflicts()) {
            return Optional.of(
                    object.content(true).isEmpty()
                            ? "created in the window, and changed by another writer"
                            : "deleted since");
        }
        List<String> fields = object.conflicts(diff).stream().map(FieldDifference::text).toList();
        return fields.isEmpty()
                ? Optional.empty()
                : Optional.of(String.join(", ", fields) + " changed since");
    }

    /// @param overwrite whether the earlier state wins a conflict
    public ObjectDecision decide(boolean overwrite) {
        RevertedObject object = Objects.requireNonNull(reverted);
        Optional<ObjectNode> wanted = object.content(overwrite);
        if (terminating && object.content(true).isPresent()) {
            return new ObjectDecision.Fail("still terminating; retry when the object is gone");
        }
        if (wanted.isEmpty()) {
            return present.isEmpty() ? new ObjectDecision.Unchanged() : new ObjectDecision.Delete();
        }
        FieldOwners owners = object.owners(overwrite, diff);
        if (present.isEmpty()) {
            return new ObjectDecision.Create(stored(wanted.get(), owners));
        }

        ObjectNode live = ObjectDiff.content(present.get());
        if (!live.path("apiVersion").equals(wanted.get().path("apiVersion"))) {
            return new ObjectDecision.Fail(
                    "stored in another version since, so its fields may mean something else");
        }
        FieldOwners liveOwners = FieldOwners.of(present.get());
        ObjectNode patch = ObjectDiff.mergePatch(live, wanted.get());
        if (patch.isEmpty() && liveOwners.withContentOf(owners).isSameAs(liveOwners)) {
            return new ObjectDecision.Unchanged();
        }
        return new ObjectDecision.Patch(patch, diff.between(live, wanted.get()), owners);
    }

    /// Adds the status, the finalizers and the owner references of the last version to a content.
    private ObjectNode stored(ObjectNode content, FieldOwners owners) {
        ObjectNode last = lastPresent.orElseThrow();
        ObjectNode object = content.deepCopy();
        ObjectNode metadata = object.withObjectProperty("metadata");
        for (String name : ObjectDiff.NOT_CONTENT) {
            if (last.path("metadata").has(name)) {
                metadata.set(name, last.path("metadata").get(name));
            }
        }
        metadata.set("managedFields", FieldOwners.of(last).withContentOf(owners).toJson());
        return last.has("status") ? object.set("status", last.get("status")) : object;
    }
}
