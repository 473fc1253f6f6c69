package dev.quorate.manager.state.file;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.io.DurableFiles;
import dev.quorate.io.FileLock;
import dev.quorate.manager.json.RecordFile;
import dev.quorate.manager.spec.value.DnsLabel;
import dev.quorate.manager.state.LockManager;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// The directory that contains all of Quorate's local state: `$QUORATE_HOME`.
///
/// A state directory written by a newer version can be read but not written.
public final class StateDirectory {
    private static final int FORMAT = 1;

    /// The file that identifies this manager.
    static final String IDENTITY = "instance.json";

    private static final String OTHER_STORE = "store-";

    private final Path root;

    /// Empty until the directory is created, then cached.
    private volatile Optional<Identity> identity = Optional.empty();

    private StateDirectory(Path root) {
        this.root = root;
    }

    /// @param managerUid identifies this manager to hosts; each state directory has its own
    record Identity(int format, String managerUid) {}

    /// Opens a state directory. A missing directory reads as empty and is created by the first
    /// write.
    ///
    /// @throws OperatorException if this user may not read it
    public static StateDirectory open(Path root) throws IOException {
        var opened = new StateDirectory(root);
        try {
            opened.identity = Optional.of(read(opened.file(), Identity.class));
        } catch (NoSuchFileException _) {
            // The directory has not been initialized yet.
        } catch (AccessDeniedException closed) {
            throw wrongOwner(root, owner(opened.file()), "read", closed);
        }
        return opened;
    }

    /// Refuses to write to the state directory of a newer version or of another user. A newer
    /// version could not read this version's files. Another user could not read them either, which
    /// would stop that user's daemon from repairing clusters.
    ///
    /// @param inside a directory within the state directory
    static void requireWritable(Path inside) throws IOException {
        var root = inside.toAbsolutePath();
        while (!Files.exists(root.resolve(IDENTITY))) {
            if (root.getParent() == null) {
                return;
            }
            root = root.getParent();
        }
        requireKnownFormat(root);
        var owner = Files.getOwner(root.resolve(IDENTITY));
        // Create a file to find out, because some file systems map the owner to another user.
        var written = Files.createTempFile(inside, ".", ".partial");
        try {
            if (!Files.getOwner(written).equals(owner)) {
                throw wrongOwner(root, owner, "write to", null);
            }
        } finally {
            Files.delete(written);
        }
    }

    /// Returns the owner of a file, or of its nearest visible ancestor.
    private static UserPrincipal owner(Path file) throws IOException {
        var place = file.toAbsolutePath();
        while (!Files.exists(place) && place.getParent() != null) {
            place = place.getParent();
        }
        return Files.getOwner(place);
    }

    private static OperatorException wrongOwner(
            Path root, UserPrincipal owner, String verb, @Nullable Throwable cause) {
        return new OperatorException(
                Failure.HOST_ACCESS,
                ErrorCode.STATE_DIR_WRONG_OWNER,
                "cannot %s state directory %s as %s: it belongs to %s"
                        .formatted(verb, root, System.getProperty("user.name"), owner.getName()),
                "Nothing was changed.",
                "sudo -u %s QUORATE_HOME=%s quorate ...".formatted(owner.getName(), root),
                cause);
    }

    private Path file() {
        return root.resolve(IDENTITY);
    }

    private static void requireKnownFormat(Path root) throws IOException {
        var format = read(root.resolve(IDENTITY), Identity.class).format();
        if (format > FORMAT) {
            throw new OperatorException(
                    Failure.REFUSED,
                    ErrorCode.STATE_DIR_TOO_NEW,
                    "cannot write to state directory %s: it was written by a newer Quorate version (format %d, this version writes %d)"
                            .formatted(root, format, FORMAT),
                    "Nothing was changed.",
                    "use the newer Quorate version, or set QUORATE_HOME to another directory");
        }
    }

    private Identity ensureCreated() throws IOException {
        if (identity.isEmpty()) {
            DurableFiles.directory(root);
            try (var _ = FileLock.of(root.resolve("state.lock"))) {
                if (!Files.exists(file())) {
                    new RecordFile<>(file(), Identity.class)
                            .write(new Identity(FORMAT, UUID.randomUUID().toString()));
                }
            }
            identity = Optional.of(read(file(), Identity.class));
        }
        return identity.orElseThrow();
    }

    public Path root() {
        return root;
    }

    public String managerUid() throws IOException {
        return ensureCreated().managerUid();
    }

    /// Returns the manager ID that a cluster's hosts expect. After recovery from an escrow, that is
    /// the previous manager's ID.
    public String managerUid(FileClusterState cluster) throws IOException {
        var former = cluster.formerManager();
        return Files.exists(former) ? read(former, Identity.class).managerUid() : managerUid();
    }

    /// Returns the locks that allow only one daemon per state directory.
    public LockManager daemonLocks() throws IOException {
        ensureCreated();
        return new FileLockManager(DurableFiles.directory(root.resolve("daemon")));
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
    public List<StateDirectory> drillDirectories() throws IOException {
        var drills = root.resolve("drills");
        if (!Files.isDirectory(drills)) {
            return List.of();
        }
        var directories = new ArrayList<StateDirectory>();
        try (var places = Files.newDirectoryStream(drills, Files::isDirectory)) {
            for (var place : places) {
                directories.add(open(place));
            }
        }
        return directories;
    }

    /// Returns the default backup store.
    public Path store() {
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

    /// Returns whether a directory is an additional store chosen by [#storeFor].
    public boolean isAssignedStore(Path place) {
        return place.startsWith(root) && root.relativize(place).toString().startsWith(OTHER_STORE);
    }

    /// Lists the names of all registered clusters, including destroyed ones.
    public List<String> clusters() throws IOException {
        var directory = root.resolve("clusters");
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (var entries = Files.list(directory)) {
            return entries.filter(entry -> Files.exists(entry.resolve("record.json")))
                    .map(entry -> entry.getFileName().toString())
                    .sorted()
                    .toList();
        }
    }

    /// @param name untrusted input; an invalid cluster name is never resolved as a path
    public Optional<FileClusterState> cluster(String name) {
        if (!DnsLabel.isValid(name)) {
            return Optional.empty();
        }
        var directory = root.resolve("clusters").resolve(name);
        return Files.exists(directory.resolve("record.json"))
                ? Optional.of(new FileClusterState(directory))
                : Optional.empty();
    }

    /// Returns the state of a cluster that may not exist yet.
    ///
    /// @param name a valid cluster name
    public FileClusterState clusterDirectory(String name) {
        return new FileClusterState(root.resolve("clusters").resolve(name));
    }

    /// Creates a cluster's directory. The caller writes its record.
    public FileClusterState newCluster(String name) throws IOException {
        ensureCreated();
        return new FileClusterState(DurableFiles.directory(clusterDirectory(name).directory()));
    }

    /// Moves a destroyed cluster's directory so that its name can be reused.
    ///
    /// @return the new location
    public Path retire(String name, String uid) throws IOException {
        var retired = DurableFiles.directory(root.resolve("retired").resolve(uid));
        Files.move(root.resolve("clusters").resolve(name), retired.resolve(name));
        DurableFiles.sync(retired);
        DurableFiles.sync(root.resolve("clusters"));
        return retired.resolve(name);
    }

    /// Returns the destroyed clusters whose name has been reused.
    public List<FileClusterState> retired(String name) throws IOException {
        var retired = root.resolve("retired");
        if (!Files.isDirectory(retired)) {
            return List.of();
        }
        try (var uids = Files.list(retired)) {
            return uids.map(uid -> uid.resolve(name))
                    .filter(Files::isDirectory)
                    .map(FileClusterState::new)
                    .toList();
        }
    }

    /// Locks port allocation, from choosing ports until they are saved in a spec. Take this lock
    /// before [#lock()], never after it.
    public FileLock lockPorts() throws IOException {
        ensureCreated();
        requireWritable(root);
        return FileLock.of(root.resolve("ports.lock"));
    }

    /// Locks the state directory for changes such as registering a cluster name.
    public FileLock lock() throws IOException {
        ensureCreated();
        requireWritable(root);
        return FileLock.of(root.resolve("state.lock"));
    }

    /// Reads a record that must exist.
    static <T> T read(Path file, Class<T> type) throws IOException {
        return new RecordFile<>(file, type)
                .read("restore the file from a copy; the clusters keep running without it")
                .orElseThrow(() -> new NoSuchFileException(file.toString()));
    }
}
