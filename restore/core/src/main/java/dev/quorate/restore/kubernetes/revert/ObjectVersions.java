package dev.quorate.restore.kubernetes.revert;

import dev.quorate.backup.inspect.KeyEvent;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.kubernetes.DecodedObject;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.backup.kubernetes.ObjectGuard;
import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.backup.kubernetes.UnreadableValueException;
import dev.quorate.backup.snapshot.mvcc.KeyFilter;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.restore.keys.BackupKeys;
import dev.quorate.restore.keys.ValueFile;
import dev.quorate.restore.kubernetes.ObjectRules;
import dev.quorate.restore.kubernetes.ObjectScope;
import dev.quorate.restore.revert.ChangeCollector;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The stored versions of the objects that a window has changed, from before the window to the
/// present. Their values are in a scratch file, because controllers write far more than fits in
/// memory.
public final class ObjectVersions implements ChangeCollector {
    private static final ResourceKey KUBE_SYSTEM =
            new ResourceKey("", "namespaces", "", "kube-system");
    private static final byte[] KUBE_SYSTEM_END =
            "/namespaces/kube-system".getBytes(StandardCharsets.UTF_8);

    /// The heap of a [Log] without its versions, in the unit of [#size].
    private static final int LOG_WEIGHT = 5;

    private final ObjectScope scope;
    private final ObjectDecoder decoder;
    private final ValueFile values;
    private final Map<ByteBuffer, Log> logs = new HashMap<>();
    private final Dependents dependents;
    private int size;
    private long transientChanges;
    private boolean laterChangesUnknown;
    private Optional<String> clusterUid = Optional.empty();

    /// @param bytes 0 if the key was removed
    record Version(long revision, long position, int bytes, boolean inWindow) {}

    /// The versions of one object.
    static final class Log {
        final byte[] etcdKey;
        final ResourceKey key;
        final List<Version> versions = new ArrayList<>();
        private final boolean existedBefore;
        private @Nullable Version before;

        private Log(byte[] etcdKey, ResourceKey key, boolean existedBefore) {
            this.etcdKey = etcdKey;
            this.key = key;
            this.existedBefore = existedBefore;
        }

        Optional<Version> before() {
            return Optional.ofNullable(before);
        }
    }

    public ObjectVersions(ObjectScope scope, ObjectDecoder decoder, ScratchDirectory scratch)
            throws IOException {
        this.scope = scope;
        this.decoder = decoder;
        this.dependents = new Dependents(decoder);
        this.values = new ValueFile(scratch);
    }

    @Override
    public KeyScope keys() {
        return KeyScope.all();
    }

    /// A deletion begins with a put, and only values tell the writer. So every change of an object
    /// in the scope counts.
    @Override
    public boolean selects(KeyEvent change) {
        return decoder.key(change.key())
                .filter(key ->
                        scope.contains(key) && (!ObjectRules.isTransient(key) || scope.names(key)))
                .isPresent();
    }

    @Override
    public void addSelected(KeyEvent change) throws IOException {
        ResourceKey key = decoder.key(change.key()).orElseThrow();
        boolean creation = change.kind() == KeyEvent.Kind.CREATED;
        Log log = logs.get(ByteBuffer.wrap(change.key()));
        if (log == null) {
            log = new Log(change.key(), key, !creation);
            logs.put(ByteBuffer.wrap(change.key()), log);
            size += LOG_WEIGHT;
        }
        add(log, change, true);
        dependents.add(key, change, creation && !scope.deletionsOnly());
    }

    @Override
    public void addOther(KeyEvent change) {
        Optional<ResourceKey> key = decoder.key(change.key());
        if (key.isEmpty()) {
            return;
        }
        if (scope.contains(key.get())
                && (!scope.deletionsOnly() || change.kind() == KeyEvent.Kind.DELETED)) {
            transientChanges++;
        }
        dependents.add(key.get(), change, false);
    }

    @Override
    public boolean needsLaterChanges() {
        return !logs.isEmpty();
    }

    @Override
    public void addLater(KeyEvent change) throws IOException {
        Log log = logs.get(ByteBuffer.wrap(change.key()));
        if (log != null && change.revision() > log.versions.getLast().revision()) {
            add(log, change, false);
        }
        if (dependents.hasOwners()) {
            decoder.key(change.key()).ifPresent(key -> dependents.add(key, change, false));
        }
    }

    private void add(Log log, KeyEvent change, boolean inWindow) throws IOException {
        log.versions.add(store(change.revision(), change.value(), inWindow));
        size++;
    }

    private Version store(long revision, byte[] value, boolean inWindow) throws IOException {
        return new Version(revision, values.add(value), value.length, inWindow);
    }

    @Override
    public void addLaterGap() {
        laterChangesUnknown = true;
    }

    /// The backup also tells which Kubernetes cluster this is.
    @Override
    public boolean needsValuesBefore() {
        return !logs.isEmpty();
    }

    @Override
    public KeyFilter neededBefore() {
        return etcdKey -> logs.containsKey(ByteBuffer.wrap(etcdKey)) || isKubeSystem(etcdKey);
    }

    @Override
    public boolean addValuesBefore(BackupKeys before) throws IOException, InterruptedException {
        before.forEach(stored -> {
            Log log = logs.get(ByteBuffer.wrap(stored.key()));
            if (log != null && log.existedBefore) {
                log.before = store(stored.modRevision(), stored.value(), false);
            }
            if (isKubeSystem(stored.key())) {
                clusterUid = uid(stored.key(), stored.value());
            }
        });
        return logs.values().stream().noneMatch(log -> log.existedBefore && log.before == null);
    }

    private boolean isKubeSystem(byte[] key) {
        int start = key.length - KUBE_SYSTEM_END.length;
        return start > 0
                && Arrays.equals(key, start, key.length, KUBE_SYSTEM_END, 0, KUBE_SYSTEM_END.length)
                && decoder.key(key).equals(Optional.of(KUBE_SYSTEM));
    }

    private Optional<String> uid(byte[] key, byte[] value) {
        try {
            return ObjectGuard.call(
                    () -> decoder.decode(key, value).json().at("/metadata/uid").stringValueOpt());
        } catch (UnreadableValueException _) {
            return Optional.empty();
        }
    }

    @Override
    public int size() {
        return size;
    }

    /// Returns the UID of the namespace `kube-system` before the window.
    public Optional<String> clusterUid() {
        return clusterUid;
    }

    ObjectScope scope() {
        return scope;
    }

    Dependents dependents() {
        return dependents;
    }

    boolean laterChangesUnknown() {
        return laterChangesUnknown;
    }

    /// Returns the number of changes to events, leases and the like.
    long transientChanges() {
        return transientChanges;
    }

    /// Returns the objects in the order in which they are written.
    List<Log> logs() {
        return logs.values().stream()
                .sorted(
                        Comparator.comparingInt((Log log) -> ObjectRules.rank(log.key))
                                .thenComparing(log -> log.key.namespace())
                                .thenComparing(log -> log.key.text()))
                .toList();
    }

    /// Returns empty if the key was removed. Several threads may call this.
    Optional<DecodedObject> read(Log log, Version version)
            throws IOException, UnreadableValueException {
        if (version.bytes() == 0) {
            return Optional.empty();
        }
        return Optional.of(decoder.decode(log.etcdKey, values.read(version.position())));
    }

    @Override
    public void close() throws IOException {
        values.close();
    }
}
