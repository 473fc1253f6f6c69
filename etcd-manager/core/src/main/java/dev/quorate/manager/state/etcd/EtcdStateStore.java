package dev.quorate.manager.state.etcd;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.manager.etcd.grpc.PrefixClient.Change;
import dev.quorate.manager.etcd.grpc.PrefixClient.Guard;
import dev.quorate.manager.state.LockManager;
import dev.quorate.manager.state.StateHeader;
import dev.quorate.manager.state.StateStamp;
import dev.quorate.manager.state.StateStore;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;

/// Stores the state below a prefix of an etcd cluster.
///
/// [StateValues] has the format of a value. A write is atomic up to 1 MiB; only logs grow larger.
/// [LeaseLocks] fences every write. The key `check` holds encrypted text, which reveals a wrong
/// identity before it is used, and names the store.
public final class EtcdStateStore implements StateStore {
    private static final Logger LOG = LoggerFactory.getLogger(EtcdStateStore.class);
    private static final String DATA = StateValues.DATA;
    private static final String CHECK = "check";

    /// etcd refuses requests above 1.5 MiB by default.
    private static final int REQUEST_BYTES_MAX = 1 << 20;

    /// etcd allows 128 guards and 128 changes in a transaction by default.
    private static final int BATCH_MAX = 24;

    private final EtcdStateSettings settings;
    private final StateCipher cipher;
    private final StateSession session;
    private final LeaseLocks locks;
    private final StateValues values;
    private final FileCopies copies;
    private final NavigableMap<String, Deferred> deferred = new ConcurrentSkipListMap<>();
    private final Object flushing = new Object();
    private final Map<String, Thread> changing = new ConcurrentHashMap<>();

    /// Empty until the first write to the store.
    private volatile String id = "";

    /// A write that has not been sent, with the locks that fenced it when it was made.
    private record Deferred(String key, byte[] value, List<LeaseLocks.Held> fences, UUID version) {}

    private EtcdStateStore(EtcdStateSettings settings, StateCipher cipher, Path root) {
        this.settings = settings;
        this.cipher = cipher;
        this.session = new StateSession(settings);
        var authenticator = new ValueAuthenticator(settings, cipher, this::id);
        this.locks = new LeaseLocks(session, authenticator, this::flush);
        this.values = new StateValues(session, locks, authenticator);
        this.copies = new FileCopies(root, cipher, () -> id, this::counter);
    }

    /// Connects and checks the settings. It writes nothing.
    ///
    /// @param root the directory for the copies of [#files]
    /// @throws OperatorException if etcd is unavailable, or a credential or the identity is wrong
    public static EtcdStateStore open(EtcdStateSettings settings, StateCipher cipher, Path root)
            throws IOException {
        var store = new EtcdStateStore(settings, cipher, root);
        try {
            store.checkIdentity();
        } catch (RuntimeException failed) {
            store.close();
            throw failed;
        }
        store.session.start(() -> {
            store.flush();
            store.locks.removeAbandoned();
        });
        return store;
    }

    private void checkIdentity() {
        var check = session.readLatest(CHECK);
        if (check.isPresent()) {
            var value = check.get().value();
            var encrypted =
                    Arrays.copyOfRange(
                            value,
                            Math.min(value.length, ValueAuthenticator.HEADER_BYTES),
                            value.length);
            var authenticator = new ValueAuthenticator(settings, cipher, () -> "");
            try {
                var _ = cipher.decrypt(encrypted);
            } catch (IOException _) {
                throw authenticator.refused(CHECK, "it is corrupt");
            }
            id = FileCopies.tag(authenticator.verify(CHECK, ValueAuthenticator.UNCOUNTED, value));
        }
    }

    /// Returns the store's ID, and reads it if it is not known yet. Another process may have made
    /// the first write since this one opened the store.
    private String id() {
        if (id.isEmpty()) {
            checkIdentity();
        }
        return id;
    }

    /// Binds a new store to this process's identity, unless another process is faster.
    private void initialize() throws IOException {
        if (id.isEmpty()) {
            var check =
                    new ValueAuthenticator(settings, cipher, () -> "")
                            .sign(
                                    CHECK,
                                    ValueAuthenticator.UNCOUNTED,
                                    cipher.encrypt(CHECK.getBytes(StandardCharsets.UTF_8)));
            var _ =
                    session.commit(
                            List.of(new Guard.CreatedAt(CHECK, 0)),
                            List.of(new Change.Put(CHECK, check, 0)));
            checkIdentity();
        }
    }

    @Override
    public boolean shared() {
        return true;
    }

    @Override
    public String location(String key) {
        return key.isEmpty() ? settings.url() : settings.url() + "/" + DATA + key;
    }

    @Override
    public List<URI> endpoints() {
        return settings.endpoints().stream()
                .map(endpoint -> URI.create("etcd://" + endpoint))
                .toList();
    }

    @Override
    public void cache() {
        session.cache();
    }

    @Override
    public Optional<Problem> problem() {
        return session.problem();
    }

    private static String below(String directory) {
        return directory.isEmpty() ? "" : directory + "/";
    }

    @Override
    public Optional<byte[]> read(String key) {
        var unsent = deferred.get(key);
        return unsent != null ? Optional.of(unsent.value().clone()) : values.read(key, false);
    }

    @Override
    public StateStamp stamp(String key) {
        var unsent = deferred.get(key);
        return unsent != null
                ? new StateStamp(unsent.value().length, unsent.version())
                : values.stamp(key);
    }

    @Override
    public boolean exists(String key) {
        return stamp(key).bytes() >= 0 || !list(key).isEmpty();
    }

    @Override
    public List<String> list(String directory) {
        var names = WatchedCopy.names(deferred, below(directory));
        names.addAll(session.names(DATA + below(directory)));
        // Names are not authenticated, and some become paths on this machine.
        return names.stream().filter(name -> name.matches("(?!\\.*$)[!-~&&[^#]]+")).toList();
    }

    @Override
    public void write(String key, byte[] value, Durability durability) throws IOException {
        initialize();
        if (durability != Durability.SYNC && value.length <= REQUEST_BYTES_MAX) {
            deferred.put(
                    key, new Deferred(key, value.clone(), locks.fences(key), UUID.randomUUID()));
            return;
        }
        flush(key);
        write(key, value, locks.fences(key), List.of());
    }

    /// @param finish changes to make together with the last chunk
    private void write(
            String key, byte[] value, List<LeaseLocks.Held> fences, List<Change> finish) {
        for (int index = 0, from = 0;
                index == 0 || from < value.length;
                index++, from += REQUEST_BYTES_MAX) {
            int to = Math.min(value.length, from + REQUEST_BYTES_MAX);
            var part = Arrays.copyOfRange(value, from, to);
            var changes =
                    new ArrayList<>(
                            index == 0
                                    ? replace(key, part)
                                    : List.of(
                                            new Change.Put(
                                                    StateValues.chunk(key, index), part, 0)));
            if (to == value.length) {
                changes.addAll(finish);
            }
            values.commit(fences, changes);
        }
    }

    private static List<Change> replace(String key, byte[] value) {
        return List.of(
                new Change.Put(DATA + key, value, 0),
                new Change.Delete(StateValues.chunk(key, 1), StateValues.end(key)));
    }

    /// Sends deferred writes first if they affect a key, so that they cannot overwrite it later.
    private void flush(String key) {
        if (deferred.containsKey(key) || !WatchedCopy.names(deferred, below(key)).isEmpty()) {
            flush();
        }
    }

    private void flush() {
        synchronized (flushing) {
            var batch = new ArrayList<Deferred>();
            long bytes = 0;
            for (var write : List.copyOf(deferred.values())) {
                if (batch.size() == BATCH_MAX || bytes + write.value().length > REQUEST_BYTES_MAX) {
                    send(batch);
                    batch.clear();
                    bytes = 0;
                }
                batch.add(write);
                bytes += write.value().length;
            }
            if (!batch.isEmpty()) {
                send(batch);
            }
        }
    }

    /// Sends deferred writes, and drops those whose lock was lost.
    private void send(List<Deferred> batch) {
        try {
            values.commit(
                    batch.stream().flatMap(write -> write.fences().stream()).distinct().toList(),
                    batch.stream()
                            .flatMap(write -> replace(write.key(), write.value()).stream())
                            .toList());
        } catch (OperatorException failed) {
            if (failed.code() != ErrorCode.LOCK_LOST) {
                throw failed;
            }
            if (batch.size() > 1) {
                batch.forEach(write -> send(List.of(write)));
            }
        }
        batch.forEach(write -> deferred.remove(write.key(), write));
    }

    @Override
    public void append(String key, String line) throws IOException {
        initialize();
        flush(key);
        var fences = locks.fences(key);
        var latest = false;
        while (!values.tryAppend(key, line, fences, latest)) {
            latest = true;
        }
    }

    @Override
    public void delete(String key) {
        flush(key);
        var changes = new ArrayList<>(removal(key));
        var epochs = LeaseLocks.EPOCHS + below(key);
        changes.add(new Change.Delete(epochs, epochs + WatchedCopy.LAST));
        values.commit(locks.fences(key), changes);
    }

    private static List<Change> removal(String key) {
        var directory = DATA + below(key);
        return List.of(
                new Change.Delete(DATA + key, StateValues.end(key)),
                new Change.Delete(directory, directory + WatchedCopy.LAST));
    }

    @Override
    public void move(String from, String to) throws IOException {
        flush(from);
        flush(to);
        var fences =
                Stream.of(from, to).flatMap(key -> locks.fences(key).stream()).distinct().toList();
        var value = values.read(from, true);
        if (value.isPresent()) {
            write(to, value.get(), fences, removal(from));
            return;
        }
        var source = DATA + below(from);
        var entries = StateValues.written(session.readLatest(source, source + WatchedCopy.LAST));
        if (entries.isEmpty()) {
            throw new NoSuchFileException(location(from));
        }
        entries.forEach((key, entry) ->
                values.commit(
                        fences,
                        List.of(
                                new Change.Put(
                                        DATA + below(to) + key.substring(source.length()),
                                        values.content(key, entry),
                                        0))));
        values.commit(fences, removal(from));
    }

    @Override
    public Path files(String key) {
        try {
            if (!isChanging(key) && !copies.isCurrent(key, read(key))) {
                initialize();
                try (var _ = copies.lock(key)) {
                    // Another process may have made a copy that is newer than this one's cache.
                    copies.update(key, values.read(key, problem().isEmpty()));
                }
            }
            return copies.path(key);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    private long counter(String key) {
        return (problem().isPresent() ? session.read(DATA + key) : session.readLatest(DATA + key))
                .map(ValueAuthenticator::counter)
                .orElse(0L);
    }

    private boolean isChanging(String key) {
        return Thread.currentThread().equals(changing.get(key));
    }

    @Override
    public void changeFiles(String key, FileChange change) throws IOException {
        if (isChanging(key)) {
            change.run();
            return;
        }
        try (var _ = mutex(key + ".lock");
                var _ = copies.lock(key)) {
            changing.put(key, Thread.currentThread());
            try {
                var fences = locks.fences(key);
                copies.change(
                        key,
                        read(key),
                        change,
                        archive -> {
                            if (archive.isPresent() && archive.get().length > REQUEST_BYTES_MAX) {
                                throw new IOException(
                                        "cannot store %s in etcd: it exceeds 1 MiB"
                                                .formatted(copies.path(key)));
                            }
                            values.commit(
                                    fences,
                                    archive.map(value -> replace(key, value)).orElse(removal(key)));
                        });
            } finally {
                changing.remove(key);
            }
        }
    }

    @Override
    public LockManager locks(String directory, EpochSource past) {
        return locks.new Roles(directory, this, past);
    }

    @Override
    public Closeable mutex(String key) throws IOException {
        initialize();
        return locks.mutex(key);
    }

    @Override
    public void requireWritable() throws IOException {
        StateHeader.requireWritable(this);
    }

    @Override
    public void close() {
        StateSession.cleanUp(this::flush);
        if (!deferred.isEmpty()) {
            LOG.atWarn()
                    .addKeyValue("records", deferred.size())
                    .log("cannot save status records: the state cluster is unavailable");
        }
        session.close();
    }
}
