package dev.quorate.app.kube;

import dev.quorate.app.kube.ChangeReport.Version;
import dev.quorate.app.kube.ObjectPresenter.FieldChange;
import dev.quorate.backup.inspect.HistoryVisitor;
import dev.quorate.backup.inspect.KeyEvent;
import dev.quorate.backup.inspect.Timeline.LineageHistory;
import dev.quorate.backup.inspect.TimelinePart;
import dev.quorate.backup.kubernetes.DecodedObject;
import dev.quorate.backup.kubernetes.ObjectGuard;
import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.backup.kubernetes.UnreadableValueException;
import dev.quorate.restore.keys.BackupKey;
import dev.quorate.restore.kubernetes.fields.ChangeAuthor;
import dev.quorate.restore.kubernetes.revert.ObjectChange;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/// Collects the writes of the objects that a name matches, each compared with the version before
/// it. The updates of controllers are only counted.
final class ObjectWrites implements HistoryVisitor {
    private final ObjectQuery query;
    private final Map<ResourceKey, Log> logs = new HashMap<>();
    private final Set<String> warnings = new LinkedHashSet<>();

    /// Finds a version that the searched part of the history does not have.
    @FunctionalInterface
    interface EarlierVersions {
        /// Returns the last known version of a key before an update.
        Optional<BackupKey> before(KeyEvent update) throws IOException, InterruptedException;
    }

    ObjectWrites(ObjectQuery query) {
        this.query = query;
    }

    static BackupKey stored(KeyEvent put) {
        return new BackupKey(
                put.key(),
                put.value(),
                put.createRevision(),
                put.revision(),
                put.version(),
                put.lease());
    }

    @Override
    public void startLineage(LineageHistory lineage) {
        logs.values().forEach(log -> log.previous = null);
    }

    @Override
    public void change(KeyEvent event) {
        query.decoder()
                .key(event.key())
                .filter(query.filter()::matches)
                .ifPresent(key -> logs.computeIfAbsent(key, Log::new).add(event));
    }

    @Override
    public void missing(TimelinePart.Missing gap) {
        warnings.add(
                "writes in revisions %d to %d may be missing: %s"
                        .formatted(gap.first(), gap.last(), String.join("; ", gap.reasons())));
    }

    /// Returns the writes of the one matching object. An object can exist without any write in the
    /// range, so no match is not an error.
    ChangeReport<Version> report(EarlierVersions earlier) throws IOException, InterruptedException {
        if (logs.isEmpty()) {
            return new ChangeReport<>(List.of(), 0, List.copyOf(warnings));
        }
        Log log = Objects.requireNonNull(logs.get(query.single(logs.keySet())));
        for (Map.Entry<Long, KeyEvent> first : log.uncompared.entrySet()) {
            log.addPut(
                    first.getKey(),
                    first.getValue(),
                    earlier.before(first.getValue()).orElse(null));
        }
        return new ChangeReport<>(
                List.copyOf(log.versions.values()), log.controllerChanges, List.copyOf(warnings));
    }

    /// The writes of one object, by their position in its history.
    private final class Log {
        private final ResourceKey key;
        private final ObjectComparison comparison;
        private final SortedMap<Long, Version> versions = new TreeMap<>();

        /// The updates whose earlier version was not among the writes.
        private final SortedMap<Long, KeyEvent> uncompared = new TreeMap<>();

        private @Nullable BackupKey previous;
        private long writes;
        private long controllerChanges;

        Log(ResourceKey key) {
            this.key = key;
            this.comparison = new ObjectComparison(key, query.presenter().allFields());
        }

        void add(KeyEvent event) {
            long position = writes++;
            if (event.kind() == KeyEvent.Kind.DELETED) {
                versions.put(position, version(event, ChangeAuthor.UNKNOWN, null));
                previous = null;
                return;
            }
            if (event.kind() == KeyEvent.Kind.CHANGED && previous == null) {
                uncompared.put(position, event);
            } else {
                addPut(position, event, previous);
            }
            previous = stored(event);
        }

        void addPut(long position, KeyEvent event, @Nullable BackupKey earlier) {
            try {
                DecodedObject after = query.decode(key, event.key(), event.value(), warnings);
                if (event.kind() == KeyEvent.Kind.CREATED) {
                    ChangeAuthor creator =
                            ObjectGuard.call(
                                    () -> ObjectChange.creation(key, after.json()).author());
                    versions.put(position, version(event, creator, null));
                } else if (earlier == null) {
                    versions.put(position, version(event, ChangeAuthor.UNKNOWN, null));
                } else {
                    addUpdate(position, event, earlier, after);
                }
            } catch (UnreadableValueException unreadable) {
                warnings.add(unreadable.warning(key));
                versions.put(position, version(event, ChangeAuthor.UNKNOWN, null));
            }
        }

        private void addUpdate(
                long position, KeyEvent event, BackupKey earlier, DecodedObject after)
                throws UnreadableValueException {
            DecodedObject before = query.decode(key, earlier.key(), earlier.value(), warnings);
            // etcd counts the puts of a key, so its version tells whether a gap hides any.
            boolean adjacent =
                    earlier.createRevision() == event.createRevision()
                            && earlier.version() + 1 == event.version();
            ObjectComparison.Write write =
                    ObjectGuard.call(() ->
                            adjacent
                                    ? comparison.write(before.json(), after.json())
                                    : comparison.acrossGap(before.json(), after.json()));
            if (write.author().controller() && !query.presenter().allFields()) {
                controllerChanges++;
            } else {
                versions.put(
                        position,
                        version(
                                event,
                                write.author(),
                                query.presenter().shown(key, write.fields())));
            }
        }
    }

    private static Version version(
            KeyEvent event, ChangeAuthor author, @Nullable List<FieldChange> changes) {
        String op =
                switch (event.kind()) {
                    case CREATED -> "create";
                    case CHANGED -> "update";
                    case DELETED -> "delete";
                };
        return new Version(
                event.lineage(),
                event.revision(),
                event.notAfter(),
                event.hasExactTime(),
                op,
                author.writer(),
                Optional.ofNullable(changes));
    }
}
