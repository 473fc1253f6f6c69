package dev.quorate.app.kube;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.KeyHistoryService;
import dev.quorate.app.backup.TrustedHistory;
import dev.quorate.app.kube.ObjectReport.Difference;
import dev.quorate.app.kube.ObjectReport.Listed;
import dev.quorate.app.kube.ObjectReport.Version;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.inspect.HistoryQuery;
import dev.quorate.backup.inspect.HistoryVisitor;
import dev.quorate.backup.inspect.KeyEvent;
import dev.quorate.backup.inspect.KeyHistory;
import dev.quorate.backup.inspect.Timeline;
import dev.quorate.backup.inspect.Timeline.LineageHistory;
import dev.quorate.backup.inspect.TimelinePart;
import dev.quorate.backup.kubernetes.DecodedObject;
import dev.quorate.backup.kubernetes.LabelSelector;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.backup.kubernetes.ObjectFilter;
import dev.quorate.backup.kubernetes.ObjectGuard;
import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.backup.kubernetes.UnreadableValueException;
import dev.quorate.io.Sha256;
import dev.quorate.restore.keys.BackupKey;
import dev.quorate.restore.keys.BackupKeys;

import tools.jackson.databind.node.ObjectNode;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;

/// Reads backups as Kubernetes objects, without an API server. An unreadable value becomes a
/// warning and does not affect other objects.
public final class ObjectService {
    private static final Comparator<ResourceKey> ORDER =
            Comparator.comparing(ResourceKey::namespace)
                    .thenComparing(ResourceKey::qualifiedResource)
                    .thenComparing(ResourceKey::name);

    private final ObjectDecoder decoder;
    private final ObjectPresenter presenter;
    private final ObjectFilter filter;
    private final List<String> sourceOptions;
    private final Function<TrustedHistory, KeyHistoryService> histories;

    /// @param sourceOptions the options that select the backups, for suggested commands
    public ObjectService(
            ObjectDecoder decoder,
            ObjectPresenter presenter,
            ObjectFilter filter,
            List<String> sourceOptions,
            Function<TrustedHistory, KeyHistoryService> histories) {
        this.decoder = decoder;
        this.presenter = presenter;
        this.filter = filter;
        this.sourceOptions = sourceOptions;
        this.histories = histories;
    }

    /// Lists the objects. One that is unreadable is included, because its labels are unknown.
    public ObjectReport<Listed> list(BackupKeys keys, LabelSelector labels)
            throws IOException, InterruptedException {
        var items = new ArrayList<Listed>();
        var warnings = new LinkedHashSet<String>();
        forEachExisting(
                keys,
                (key, stored) -> {
                    try {
                        var object = decoder.decode(stored.key(), stored.value());
                        ObjectGuard.call(() -> listed(key, stored, object, labels))
                                .ifPresent(items::add);
                    } catch (UnreadableValueException unreadable) {
                        warnings.add(unreadable.warning(key));
                        items.add(
                                new Listed(
                                        key,
                                        Optional.empty(),
                                        stored.modRevision(),
                                        Optional.empty(),
                                        false));
                    }
                });
        items.sort(Comparator.comparing(Listed::key, ORDER));
        return new ObjectReport<>(items, List.copyOf(warnings));
    }

    private static Optional<Listed> listed(
            ResourceKey key, BackupKey stored, DecodedObject object, LabelSelector labels) {
        if (!labels.matches(object)) {
            return Optional.empty();
        }
        var metadata = object.json().path("metadata");
        return Optional.of(
                new Listed(
                        key,
                        Optional.of(object.kind()),
                        stored.modRevision(),
                        metadata.path("creationTimestamp").stringValueOpt(),
                        metadata.hasNonNull("deletionTimestamp")));
    }

    /// Returns the manifest of the one matching object, or no item if the object is unreadable.
    public ObjectReport<ObjectNode> get(BackupKeys keys, ProgressListener progress)
            throws IOException, InterruptedException {
        var found = new HashMap<ResourceKey, BackupKey>();
        forEachExisting(keys, found::put);
        var key = single(found.keySet());
        var stored = Objects.requireNonNull(found.get(key));
        var warnings = new LinkedHashSet<String>();
        var manifest =
                decode(key, stored.key(), stored.value(), warnings)
                        .flatMap(object -> manifest(key, object, stored.modRevision(), warnings));
        if (manifest.filter(presenter::masks).isPresent()) {
            progress.note(
                    "The data and annotations of the Secret are masked. Add --show-secrets to print"
                            + " them.");
        }
        if (manifest.filter(json -> json.path("metadata").has("ownerReferences")).isPresent()) {
            progress.note(
                    "The object has ownerReferences. If its owners no longer exist, Kubernetes"
                            + " deletes it after it is applied.");
        }
        return new ObjectReport<>(manifest.stream().toList(), List.copyOf(warnings));
    }

    /// Describes the selected objects, for messages.
    public String filterText() {
        return filter.text();
    }

    /// Returns a copy that decodes the values in another way.
    public ObjectService withDecoder(ObjectDecoder other) {
        return new ObjectService(other, presenter, filter, sourceOptions, histories);
    }

    /// Lists the writes of the one matching object, each compared with the previous version.
    public ObjectReport<Version> history(
            TrustedHistory stored, HistoryQuery query, ProgressListener progress)
            throws IOException, InterruptedException {
        var history = new History();
        KeyHistoryService keys = histories.apply(stored);
        keys.reportEnd(query, keys.read(query.withValues(), history, progress), progress);
        return history.report();
    }

    /// Lists the writes that a snapshot file contains.
    ///
    /// @param staged a temporary repository whose only backup is the file
    public ObjectReport<Version> historyOfFile(
            TrustedHistory staged, HistoryQuery query, ProgressListener progress)
            throws IOException, InterruptedException {
        var file = staged.all().backups().backups().getFirst().manifest();
        if (file.compactRevision() > 0) {
            progress.note(
                    "The file was compacted at revision %d, so earlier versions are missing."
                            .formatted(file.compactRevision()));
        }
        // The timeline of a repository leaves out imported files.
        var all =
                new TimelinePart.Stored(
                        new RevisionRange(file.lineage(), 1, file.revision()),
                        Instant.EPOCH,
                        file.takenAt(),
                        file);
        var timeline =
                new Timeline(
                        List.of(
                                new LineageHistory(
                                        file.lineage(),
                                        Optional.empty(),
                                        List.of(all),
                                        List.of())));
        var history = new History();
        try (var transfer = progress.transfer()) {

            new KeyHistory(
                            staged.repository(),
                            staged.log(),
                            staged.all().log(),
                            timeline,
                            staged.scratch(),
                            transfer)
                    .read(query.withValues(), history);
        }
        return history.report();
    }

    /// Compares two points. Only the values that differ are held in memory.
    public ObjectReport<Difference> diff(BackupKeys from, BackupKeys to)
            throws IOException, InterruptedException {
        var digests = new HashMap<ResourceKey, byte[]>();
        var check = new SelectionCheck(filter, sourceOptions);
        forEach(from, check::selects, (key, stored) -> digests.put(key, digest(stored)));
        var items = new ArrayList<Difference>();
        var updated = new HashMap<ResourceKey, byte[]>();
        forEach(
                to,
                check::selects,
                (key, stored) -> {
                    var earlier = digests.remove(key);
                    if (earlier == null) {
                        items.add(new Difference(key, "create", List.of()));
                    } else if (!Arrays.equals(earlier, digest(stored))) {
                        updated.put(key, stored.value());
                    }
                });
        check.requireExists("at either point");
        digests.keySet().forEach(key -> items.add(new Difference(key, "delete", List.of())));
        var warnings = new LinkedHashSet<String>();
        forEach(
                from,
                filter::matches,
                (key, stored) -> {
                    var later = updated.get(key);
                    if (later != null) {
                        var before = decode(key, stored.key(), stored.value(), warnings);
                        var after = decode(key, stored.key(), later, warnings);
                        var changes = changes(key, before, after, warnings);
                        if (changes.isEmpty() || !changes.get().isEmpty()) {
                            items.add(new Difference(key, "update", changes.orElse(List.of())));
                        }
                    }
                });
        items.sort(Comparator.comparing(Difference::key, ORDER));
        return new ObjectReport<>(items, List.copyOf(warnings));
    }

    private static byte[] digest(BackupKey stored) {
        return Sha256.newDigest().digest(stored.value());
    }

    /// Visits the selected objects of one point, and throws if the selection does not exist there.
    private void forEachExisting(BackupKeys keys, BiConsumer<ResourceKey, BackupKey> visitor)
            throws IOException, InterruptedException {
        var check = new SelectionCheck(filter, sourceOptions);
        forEach(keys, check::selects, visitor);
        check.requireExists("at this point");
    }

    private void forEach(
            BackupKeys keys,
            Predicate<ResourceKey> selected,
            BiConsumer<ResourceKey, BackupKey> visitor)
            throws IOException, InterruptedException {
        keys.forEach(stored ->
                decoder.key(stored.key())
                        .filter(selected)
                        .ifPresent(key -> visitor.accept(key, stored)));
    }

    private Optional<DecodedObject> decode(
            ResourceKey key, byte[] etcdKey, byte[] value, Set<String> warnings) {
        try {
            var object = decoder.decode(etcdKey, value);
            if (!object.unknownFields().isEmpty()) {
                warnings.add(
                        "%s has fields that this version of Quorate cannot show: %s"
                                .formatted(
                                        key.text(),
                                        Text.printable(
                                                String.join(
                                                        ", ",
                                                        new LinkedHashSet<>(
                                                                object.unknownFields())))));
            }
            return Optional.of(object);
        } catch (UnreadableValueException unreadable) {
            warnings.add(unreadable.warning(key));
            return Optional.empty();
        }
    }

    private Optional<ObjectNode> manifest(
            ResourceKey key, DecodedObject object, long revision, Set<String> warnings) {
        try {
            return Optional.of(ObjectGuard.call(() -> presenter.manifest(object, revision)));
        } catch (UnreadableValueException unreadable) {
            warnings.add(unreadable.warning(key));
            return Optional.empty();
        }
    }

    /// Returns empty unless both versions are readable.
    private Optional<List<ObjectPresenter.FieldChange>> changes(
            ResourceKey key,
            Optional<DecodedObject> before,
            Optional<DecodedObject> after,
            Set<String> warnings) {
        if (before.isEmpty() || after.isEmpty()) {
            return Optional.empty();
        }
        try {
            return Optional.of(
                    ObjectGuard.call(() -> presenter.changes(before.get(), after.get())));
        } catch (UnreadableValueException unreadable) {
            warnings.add(unreadable.warning(key));
            return Optional.empty();
        }
    }

    /// Returns the one object that the name selects. As in kubectl, a built-in kind takes
    /// precedence over a custom resource with the same name.
    private ResourceKey single(Collection<ResourceKey> found) {
        var builtIn = found.stream().filter(key -> key.group().isEmpty()).toList();
        var keys = (builtIn.isEmpty() ? found : builtIn).stream().sorted(ORDER).toList();
        if (keys.size() > 1) {
            throw ErrorCode.USAGE.error(
                    "%s matches %d objects, such as %s and %s"
                            .formatted(
                                    filter.text(),
                                    keys.size(),
                                    keys.get(0).text(),
                                    keys.get(1).text()),
                    Remedy.check("add -n NAMESPACE, or write the kind as KIND.GROUP"));
        }
        return keys.getFirst();
    }

    private final class History implements HistoryVisitor {
        private final Map<ResourceKey, List<Version>> versions = new HashMap<>();
        private final Map<ResourceKey, DecodedObject> previous = new HashMap<>();
        private final Set<String> warnings = new LinkedHashSet<>();

        /// Returns the versions that were found. An object can exist without any write in the
        /// range, so no match is not an error.
        ObjectReport<Version> report() {
            var found =
                    versions.isEmpty()
                            ? List.<Version>of()
                            : Objects.requireNonNull(versions.get(single(versions.keySet())));
            return new ObjectReport<>(found, List.copyOf(warnings));
        }

        @Override
        public void startLineage(LineageHistory lineage) {
            previous.clear();
        }

        @Override
        public void change(KeyEvent event) {
            decoder.key(event.key()).filter(filter::matches).ifPresent(key -> add(key, event));
        }

        private void add(ResourceKey key, KeyEvent event) {
            var before = Optional.ofNullable(previous.remove(key));
            var after =
                    event.kind() == KeyEvent.Kind.DELETED
                            ? Optional.<DecodedObject>empty()
                            : decode(key, event.key(), event.value(), warnings);
            after.ifPresent(object -> previous.put(key, object));
            var op =
                    switch (event.kind()) {
                        case CREATED -> "create";
                        case CHANGED -> "update";
                        case DELETED -> "delete";
                    };
            versions.computeIfAbsent(key, _ -> new ArrayList<>())
                    .add(
                            new Version(
                                    event.lineage(),
                                    event.revision(),
                                    event.notAfter(),
                                    event.hasExactTime(),
                                    op,
                                    changes(key, before, after, warnings)));
        }

        @Override
        public void missing(TimelinePart.Missing gap) {
            warnings.add(
                    "writes in revisions %d to %d may be missing: %s"
                            .formatted(gap.first(), gap.last(), String.join("; ", gap.reasons())));
        }
    }
}
