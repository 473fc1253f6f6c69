package dev.quorate.manager.state.directory;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.value.DnsLabel;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.LockManager;
import dev.quorate.manager.state.LockManager.Holder;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.StateHeader;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.StateStamp;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.file.FileStateStore;

import org.slf4j.LoggerFactory;

import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/// The manager's state: a [StateStore] for what managers share, and `$QUORATE_HOME` for the files
/// of this machine. By default, the store is the same directory.
///
/// State that a newer version has written is refused.
public final class ManagerState {
    /// The key of the file with the SSH host keys that `host trust` recorded.
    public static final String KNOWN_HOSTS = "known_hosts";

    private static final String OTHER_STORE = "store-";
    static final String CLUSTERS = "clusters";
    private static final String DAEMONS = "daemons";
    static final String RETIRED = "retired";
    private static final int WARNINGS_MAX = 20;

    private final Path root;
    private final StateStore store;

    /// The daemon opens a cluster for each task, and parsing its spec would take most of that time.
    private final Map<Path, ParsedSpec> specs = new ConcurrentHashMap<>();

    private final Set<String> forgedDaemons = ConcurrentHashMap.newKeySet();

    private record ParsedSpec(StateStamp stamp, ClusterSpec spec) {}

    /// Empty until the state is created, then cached.
    private volatile Optional<StateHeader> header;

    /// @param root the directory for the files of this machine
    public ManagerState(Path root, StateStore store) throws IOException {
        this.root = root;
        this.store = store;
        this.header = header(StateHeader.KEY).readEssential();
        header.ifPresent(found -> found.requireSupported(store));
    }

    /// Opens a state directory that is its own store. A missing directory reads as empty and is
    /// created by the first write.
    ///
    /// @throws OperatorException if this user may not read it
    public static ManagerState open(Path root) throws IOException {
        return new ManagerState(root, FileStateStore.open(root));
    }

    private StateRecord<StateHeader> header(String key) {
        return new StateRecord<>(store, key, StateHeader.class);
    }

    private StateHeader ensureCreated() throws IOException {
        if (header.isEmpty()) {
            var stored = header(StateHeader.KEY);
            try (var _ = store.mutex("state.lock")) {
                if (!store.exists(stored.key())) {
                    stored.write(new StateHeader(StateHeader.FORMAT, UUID.randomUUID().toString()));
                }
            }
            header = Optional.of(stored.require());
        }
        return header.orElseThrow();
    }

    /// Returns this state unless `state migrate` has moved it or is still filling it.
    public ManagerState requireCurrent() {
        header.ifPresent(found -> found.requireCurrent(store));
        return this;
    }

    /// Throws if a newer version has raised the format since this state was opened.
    public void requireSupported() {
        Optional<StateHeader> stored;
        try {
            stored = header(StateHeader.KEY).readEssential();
        } catch (IOException | OperatorException unknown) {
            // Backups must continue while the state is unavailable.
            return;
        }
        stored.ifPresent(found -> found.requireSupported(store));
    }

    public SharedStateCheck sharing() {
        return new SharedStateCheck(root, store);
    }

    public StateStore stateStore() {
        return store;
    }

    public Path root() {
        return root;
    }

    public String managerUid() throws IOException {
        return ensureCreated().managerUid();
    }

    /// Returns the manager ID that a cluster's hosts expect. After recovery from an escrow, that is
    /// the previous manager's ID.
    public String managerUid(StoredClusterState cluster) throws IOException {
        var former = header(cluster.key(StoredClusterState.MANAGER)).readEssential();
        return former.isPresent() ? former.get().managerUid() : managerUid();
    }

    /// Returns the locks that allow only one daemon per state directory. Each machine has its own.
    public LockManager daemonLocks() throws IOException {
        ensureCreated();
        return store.locks(store.shared() ? DAEMONS + "/" + daemonId() : "daemon", () -> 0);
    }

    private String daemonId() {
        var place = Holder.thisMachine() + ":" + root.toAbsolutePath().normalize();
        return UUID.nameUUIDFromBytes(place.getBytes(StandardCharsets.UTF_8)).toString();
    }

    /// Lists this machine's daemon in a shared store, unless it is listed.
    public void registerDaemon() throws IOException {
        var key = DAEMONS + "/" + daemonId();
        if (!store.exists(key)) {
            store.write(key, new byte[0], StateStore.Durability.DEFERRED);
        }
    }

    /// Returns the active daemons of all machines.
    public List<Holder> daemons() throws IOException {
        if (!store.shared()) {
            return daemonLocks().holder(Role.LEADER).stream().toList();
        }
        var daemons = new ArrayList<Holder>();
        for (var id : store.list(DAEMONS)) {
            registered(id).ifPresent(daemons::add);
        }
        return daemons;
    }

    private Optional<Holder> registered(String id) throws IOException {
        try {
            return store.locks(DAEMONS + "/" + id, () -> 0).holder(Role.LEADER);
        } catch (OperatorException failed) {
            if (failed.code() != ErrorCode.STATE_NOT_AUTHENTIC) {
                throw failed;
            }
            // One planted key must not stop every daemon.
            if (forgedDaemons.size() < WARNINGS_MAX && forgedDaemons.add(id)) {
                LoggerFactory.getLogger(ManagerState.class)
                        .warn("ignoring a daemon's registration: {}", failed.problem());
            }
            return Optional.empty();
        }
    }

    /// Deletes the registrations of daemons that have exited.
    public void pruneDaemons() throws IOException {
        for (var id : store.list(DAEMONS)) {
            if (registered(id).isEmpty()) {
                store.delete(DAEMONS + "/" + id);
            }
        }
    }

    /// Returns the daemon that monitors a cluster, if any.
    public Optional<Holder> daemon(StoredClusterState cluster) throws IOException {
        return (store.shared() ? cluster.locks() : daemonLocks()).holder(Role.LEADER);
    }

    /// Returns the cluster's last daemon if its process exists, and it has not released its lock.
    public Optional<Holder> unresponsiveDaemon(StoredClusterState cluster) throws IOException {
        return (store.shared() ? cluster.locks() : daemonLocks()).predecessor(Role.LEADER);
    }

    /// Returns scratch space for backups of clusters that are not managed here.
    public Path scratch() throws IOException {
        return DurableFiles.directoryOfOwner(root.resolve("scratch"));
    }

    /// Returns the parent of the drills' state directories.
    public Path drills() throws IOException {
        return DurableFiles.directory(root.resolve("drills"));
    }

    /// Returns the state directories of running and killed drills.
    public List<ManagerState> drillDirectories() throws IOException {
        var drills = root.resolve("drills");
        if (!Files.isDirectory(drills)) {
            return List.of();
        }
        var directories = new ArrayList<ManagerState>();
        for (Path ofCluster : subdirectories(drills)) {
            for (Path place : subdirectories(ofCluster)) {
                directories.add(open(place));
            }
        }
        return directories;
    }

    private static List<Path> subdirectories(Path directory) throws IOException {
        try (var entries = Files.list(directory)) {
            return entries.filter(Files::isDirectory).toList();
        } catch (NoSuchFileException _) {
            // The drill has just finished.
            return List.of();
        }
    }

    /// Returns the default backup store.
    public Path store() {
        return storeIn(root);
    }

    static Path storeIn(Path root) {
        return root.resolve("store");
    }

    /// Returns a default backup store that has no backups of an earlier cluster with this name.
    public Path storeFor(String newCluster) {
        var place = store();
        for (int next = 2; Files.exists(place.resolve(newCluster)); next++) {
            place = root.resolve(OTHER_STORE + next);
        }
        return place;
    }

    /// Returns the store in a spec, or else the default one.
    public StoreAddress storeOf(ClusterSpec spec) {
        return spec.backup().store().orElse(new StoreAddress.Directory(store()));
    }

    /// Returns whether a store is a directory that Quorate has chosen for one cluster.
    public boolean isAssignedStore(StoreAddress address) {
        return address.directory().filter(this::isAssignedStore).isPresent();
    }

    /// Returns whether a store is the default one or an assigned one, which Quorate creates itself.
    public boolean isOwnStore(StoreAddress address) {
        return address.directory().equals(Optional.of(store())) || isAssignedStore(address);
    }

    /// Returns whether a directory is an additional store chosen by [#storeFor].
    public boolean isAssignedStore(Path place) {
        return place.startsWith(root) && root.relativize(place).toString().startsWith(OTHER_STORE);
    }

    /// Lists the names of all registered clusters, including destroyed ones.
    public List<String> clusters() throws IOException {
        return store.list(CLUSTERS).stream().filter(name -> cluster(name).isPresent()).toList();
    }

    /// @param name untrusted input; an invalid cluster name is never resolved as a path
    public Optional<StoredClusterState> cluster(String name) {
        return Optional.of(name)
                .filter(DnsLabel::isValid)
                .map(this::clusterDirectory)
                .filter(StoredClusterState::exists);
    }

    /// Returns a cluster's spec as it is stored.
    ///
    /// @throws OperatorException if it is missing or invalid
    public ClusterSpec spec(StoredClusterState cluster) throws IOException {
        // Take the stamp before reading, so that a concurrent write invalidates the cache.
        var stamp = cluster.specStamp();
        var known = specs.get(cluster.directory());
        if (known == null || !known.stamp().equals(stamp)) {
            known =
                    new ParsedSpec(
                            stamp,
                            new SpecReader(store()).readStored(cluster.specFile()).orThrow());
            specs.put(cluster.directory(), known);
        }
        return known.spec();
    }

    /// Returns the state of a cluster that may not exist yet.
    ///
    /// @param name a valid cluster name
    public StoredClusterState clusterDirectory(String name) {
        return at(CLUSTERS + "/" + name);
    }

    private StoredClusterState at(String key) {
        return new StoredClusterState(store, key, root.resolve(key));
    }

    /// Creates a cluster's directory. The caller writes its record.
    public StoredClusterState newCluster(String name) throws IOException {
        ensureCreated();
        var cluster = clusterDirectory(name);
        DurableFiles.directory(cluster.directory());
        return cluster;
    }

    /// Moves a destroyed cluster's state so that its name can be reused.
    ///
    /// @return the new location of its files on this machine
    public Path retire(String name, String uid) throws IOException {
        var from = CLUSTERS + "/" + name;
        var to = String.join("/", RETIRED, uid, name);
        store.move(from, to);
        // A shared store does not have the spool.
        if (Files.exists(root.resolve(from)) && !Files.exists(root.resolve(to))) {
            DurableFiles.directory(root.resolve(RETIRED).resolve(uid));
            DurableFiles.rename(root.resolve(from), root.resolve(to));
        }
        return root.resolve(to);
    }

    /// Moves this machine's spool to its retired cluster if another machine has reused the name.
    /// The new cluster would delete those segments, because it cannot verify their signatures.
    public synchronized void retireForeignSpool(StoredClusterState cluster) throws IOException {
        var marker = cluster.directory().resolve("uid");
        var uid = cluster.record().uid();
        var owner = Files.exists(marker) ? Files.readString(marker) : "";
        if (!store.shared() || owner.equals(uid)) {
            return;
        }
        var spool = cluster.directory().resolve("spool");
        if (!owner.isEmpty() && Files.exists(spool)) {
            var retired = root.resolve(RETIRED).resolve(owner).resolve(cluster.name());
            DurableFiles.rename(spool, DurableFiles.directory(retired).resolve("spool"));
        }
        DurableFiles.directory(cluster.directory());
        DurableFiles.replace(marker, uid.getBytes(StandardCharsets.UTF_8));
    }

    /// Returns the destroyed clusters whose name has been reused.
    public List<StoredClusterState> retired(String name) throws IOException {
        return store.list(RETIRED).stream()
                .map(uid -> at(String.join("/", RETIRED, uid, name)))
                .filter(StoredClusterState::exists)
                .toList();
    }

    /// Locks port allocation, from choosing ports until they are saved in a spec. Take this lock
    /// before [#lock()], never after it.
    public Closeable lockPorts() throws IOException {
        return mutex("ports.lock");
    }

    /// Locks the state for changes such as registering a cluster name.
    public Closeable lock() throws IOException {
        return mutex("state.lock");
    }

    private Closeable mutex(String key) throws IOException {
        ensureCreated();
        store.requireWritable();
        var held = store.mutex(key);
        try {
            // The previous holder may have moved the state.
            StateHeader.requireWritable(store);
            return held;
        } catch (IOException | RuntimeException refused) {
            held.close();
            throw refused;
        }
    }
}
