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
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.restore.keys.BackupKey;
import dev.quorate.restore.keys.KeyEventFile;
import dev.quorate.restore.kubernetes.fields.ChangeAuthor;
import dev.quorate.restore.kubernetes.revert.ObjectChange;

import org.jspecify.annotations.Nullable;

import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;

/// Collects the writes of the objects that a name matches in a scratch file, and then compares each
/// with the version before it. The updates of controllers are only counted.
final class ObjectWrites implements HistoryVisitor, Closeable {
    private final ObjectQuery query;
    private final KeyEventFile file;
    private final Map<ResourceKey, Log> logs = new HashMap<>();
    private final Set<String> warnings = new LinkedHashSet<>();

    /// Finds a version that the searched part of the history does not have.
    @FunctionalInterface
    interface EarlierVersions {
        /// Returns the last known version of a key before an update.
        Optional<BackupKey> before(KeyEvent update) throws IOException, InterruptedException;
    }

    ObjectWrites(ObjectQuery query, ScratchDirectory scratch) throws IOException {
        this.query = query;
        this.file = new KeyEventFile(scratch);
    }

    @Override
    public void startLineage(LineageHistory lineage) {
        logs.values().forEach(log -> log.endsWithPut = false);
    }

    /// @param event of one of the [ObjectQuery#keys]
    @Override
    public void change(KeyEvent event) throws IOException {
        logs.computeIfAbsent(query.decoder().key(event.key()).orElseThrow(), Log::new).add(event);
    }

    @Override
    public void missing(TimelinePart.Missing gap) {
        warnings.add(
                "writes in revisions %d to %d may be missing: %s"
                        .formatted(gap.first(), gap.last(), String.join("; ", gap.reasons())));
    }

    /// Reports the writes of the one matching object. An object can exist without any write in the
    /// range, so no match is not an error.
    ChangeReport report(EarlierVersions earlier, ReportItems<Version> items)
            throws IOException, InterruptedException {
        if (logs.isEmpty()) {
            return new ChangeReport(0, List.copyOf(warnings));
        }
        Log log = Objects.requireNonNull(logs.get(query.single(logs.keySet())));
        log.report(earlier, items);
        return new ChangeReport(log.controllerChanges, List.copyOf(warnings));
    }

    @Override
    public void close() throws IOException {
        file.close();
    }

    /// The writes of one object, by their positions in the file.
    private final class Log {
        private final ResourceKey key;
        private final ObjectComparison comparison;
        private final LongStream.Builder positions = LongStream.builder();

        /// The updates whose earlier version is not among the writes.
        private final List<Long> uncompared = new ArrayList<>();

        private boolean endsWithPut;
        private long controllerChanges;

        /// Each version is compared with two others, and decoded once.
        private @Nullable Decoded lastDecoded;

        private record Decoded(BackupKey stored, DecodedObject object) {}

        Log(ResourceKey key) {
            this.key = key;
            this.comparison = new ObjectComparison(query.presenter().allFields());
        }

        void add(KeyEvent event) throws IOException {
            long position = file.add(event);
            positions.add(position);
            if (event.kind() == KeyEvent.Kind.CHANGED && !endsWithPut) {
                uncompared.add(position);
            }
            endsWithPut = event.kind() != KeyEvent.Kind.DELETED;
        }

        void report(EarlierVersions earlier, ReportItems<Version> items)
                throws IOException, InterruptedException {
            // These come from the store, which must not fail in the middle of the output.
            var found = new HashMap<Long, Optional<BackupKey>>();
            for (long position : uncompared) {
                found.put(position, earlier.before(file.read(position)));
            }

            Optional<BackupKey> previous = Optional.empty();
            for (long position : positions.build().toArray()) {
                KeyEvent event = file.read(position);
                if (event.kind() == KeyEvent.Kind.DELETED) {
                    items.add(version(event, ChangeAuthor.UNKNOWN, null));
                    continue;
                }
                BackupKey put = BackupKey.of(event);
                describePut(event, put, found.getOrDefault(position, previous))
                        .ifPresent(items::add);
                previous = Optional.of(put);
            }
        }

        private Optional<Version> describePut(
                KeyEvent event, BackupKey put, Optional<BackupKey> earlier) {
            try {
                Decoded known = lastDecoded;
                Decoded after = decode(put);
                lastDecoded = after;
                if (event.kind() == KeyEvent.Kind.CREATED) {
                    ChangeAuthor creator =
                            ObjectGuard.call(() ->
                                    ObjectChange.creation(key, after.object().json()).author());
                    return Optional.of(version(event, creator, null));
                }
                if (earlier.isEmpty()) {
                    return Optional.of(version(event, ChangeAuthor.UNKNOWN, null));
                }
                if (known != null && known.stored().equals(earlier.get())) {
                    return describeUpdate(event, known, after);
                }
                return describeUpdate(event, decode(earlier.get()), after);
            } catch (UnreadableValueException unreadable) {
                warnings.add(unreadable.warning(key));
                return Optional.of(version(event, ChangeAuthor.UNKNOWN, null));
            }
        }

        private Decoded decode(BackupKey stored) throws UnreadableValueException {
            return new Decoded(stored, query.decode(key, stored.key(), stored.value(), warnings));
        }

        private Optional<Version> describeUpdate(KeyEvent event, Decoded before, Decoded after)
                throws UnreadableValueException {
            boolean adjacent = before.stored().precedes(after.stored());
            ObjectComparison.Write write =
                    ObjectGuard.call(() ->
                            adjacent
                                    ? comparison.write(
                                            before.object().json(), after.object().json())
                                    : comparison.acrossGap(
                                            before.object().json(), after.object().json()));
            if (write.author().controller() && !query.presenter().allFields()) {
                controllerChanges++;
                return Optional.empty();
            }
            return Optional.of(
                    version(event, write.author(), query.presenter().shown(key, write.fields())));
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
