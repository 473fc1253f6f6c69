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

/// Everything that the manager keeps on its own disk: `$QUORATE_HOME`.
///
/// An older program reads a newer one's home but refuses to write to it.
public final class StateDirectory {
    private static final int FORMAT = 1;

    /// Who this manager is.
    static final String IDENTITY = "home.json";

    private static final String OTHER_STORE = "store-";

    private final Path root;

    /// Empty until this home is made, and not read twice.
    private volatile Optional<Identity> identity = Optional.empty();

    private StateDirectory(Path root) {
        this.root = root;
    }

    /// @param managerUid who this manager is to the hosts: another home is another manager
    record Identity(int format, String managerUid) {}

    /// Opens the home. One that does not exist reads as empty, and is made by the first write.
    ///
    /// @throws OperatorException when it is closed to this user
    public static StateDirectory open(Path root) throws IOException {
        var home = new StateDirectory(root);
        try {
            home.identity = Optional.of(read(home.file(), Identity.class));
        } catch (NoSuchFileException _) {
            // Nobody has written there yet.
        } catch (AccessDeniedException closed) {
            throw ofAnother(
                    root,
                    owner(home.file()),
                    "and %s may not read it".formatted(System.getProperty("user.name")),
                    closed);
        }
        return home;
    }

    /// Refuses to write where a newer Quorate has: it could not read what this one leaves out. So
    /// too in the home of another user: no other can read what one writes, and the daemon there
    /// would heal nothing any more. Whoever only reads need not ask.
    ///
    /// @param inside a directory of the home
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
        // Some file systems give what a user writes to somebody else.
        var written = Files.createTempFile(inside, ".", ".partial");
        try {
            if (!Files.getOwner(written).equals(owner)) {
                throw ofAnother(
                        root,
                        owner,
                        "whose daemon could not read what %s writes there"
                                .formatted(System.getProperty("user.name")),
                        null);
            }
        } finally {
            Files.delete(written);
        }
    }

    /// Of a file, or of what closes the way to it.
    private static UserPrincipal owner(Path file) throws IOException {
        var place = file.toAbsolutePath();
        while (!Files.exists(place) && place.getParent() != null) {
            place = place.getParent();
        }
        return Files.getOwner(place);
    }

    private static OperatorException ofAnother(
            Path root, UserPrincipal owner, String so, @Nullable Throwable cause) {
        return new OperatorException(
                Failure.HOST_ACCESS,
                ErrorCode.STATE_DIR_WRONG_OWNER,
                "%s belongs to %s, %s".formatted(root, owner.getName(), so),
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
                    "%s was written by a newer Quorate (format %d, this one writes %d)"
                            .formatted(root, format, FORMAT),
                    "Nothing was changed.",
                    "use that Quorate, or another home: QUORATE_HOME=DIR quorate ...");
        }
    }

    private Identity made() throws IOException {
        if (identity.isEmpty()) {
            DurableFiles.directory(root);
            try (var _ = FileLock.of(root.resolve("home.lock"))) {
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
        return made().managerUid();
    }

    /// Who manages a cluster to its hosts: this manager, unless the cluster was brought back from
    /// an escrow. Its members know no other than the one that they had.
    public String managerUid(FileClusterState cluster) throws IOException {
        var former = cluster.formerManager();
        return Files.exists(former) ? read(former, Identity.class).managerUid() : managerUid();
    }

    /// Who watches over the clusters of this home: one daemon at a time.
    public LockManager watch() throws IOException {
        made();
        return new FileLockManager(DurableFiles.directory(root.resolve("watch")));
    }

    /// Room for what a store has of clusters that are not known here.
    public Path scratch() throws IOException {
        return DurableFiles.directoryOfOwner(root.resolve("scratch"));
    }

    /// Where drills take place, each in a home of its own.
    public Path drills() throws IOException {
        return DurableFiles.directory(root.resolve("drills"));
    }

    /// The homes of drills that are under way, and of those that were killed.
    public List<StateDirectory> drilling() throws IOException {
        var drills = root.resolve("drills");
        if (!Files.isDirectory(drills)) {
            return List.of();
        }
        var homes = new ArrayList<StateDirectory>();
        try (var places = Files.newDirectoryStream(drills, Files::isDirectory)) {
            for (var place : places) {
                homes.add(open(place));
            }
        }
        return homes;
    }

    /// Where backups go by default.
    public Path store() {
        return root.resolve("store");
    }

    /// The same for a new cluster: an earlier one of its name keeps the place that it has.
    public Path storeFor(String newCluster) {
        var place = store();
        for (int next = 2; Files.exists(place.resolve(newCluster)); next++) {
            place = root.resolve(OTHER_STORE + next);
        }
        return place;
    }

    /// Whether a directory is one that [#storeFor] has given out beside the usual one.
    public boolean isStoreOfOne(Path place) {
        return place.startsWith(root) && root.relativize(place).toString().startsWith(OTHER_STORE);
    }

    /// The names of all clusters that have a record here, destroyed ones included.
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

    /// @param name whatever a person typed: what cannot be a cluster's name is not looked for
    public Optional<FileClusterState> cluster(String name) {
        if (!DnsLabel.fits(name)) {
            return Optional.empty();
        }
        var directory = root.resolve("clusters").resolve(name);
        return Files.exists(directory.resolve("record.json"))
                ? Optional.of(new FileClusterState(directory))
                : Optional.empty();
    }

    /// A new cluster's directory; its record is the caller's first write.
    public FileClusterState newCluster(String name) throws IOException {
        made();
        return new FileClusterState(DurableFiles.directory(root.resolve("clusters").resolve(name)));
    }

    /// Moves the record of a destroyed cluster out of the way of a new one with its name.
    ///
    /// @return where it is now
    public Path retire(String name, String uid) throws IOException {
        var retired = DurableFiles.directory(root.resolve("retired").resolve(uid));
        Files.move(root.resolve("clusters").resolve(name), retired.resolve(name));
        DurableFiles.sync(retired);
        DurableFiles.sync(root.resolve("clusters"));
        return retired.resolve(name);
    }

    /// Destroyed clusters of a name that another has by now.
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

    /// From the choice of ports for new members until a specification claims them: held until
    /// closed. Taken before [#lock()], never after it.
    public FileLock choosingPorts() throws IOException {
        made();
        requireWritable(root);
        return FileLock.of(root.resolve("ports.lock"));
    }

    /// Serialises what must not be done twice, such as recording a name: held until closed.
    public FileLock lock() throws IOException {
        made();
        requireWritable(root);
        return FileLock.of(root.resolve("home.lock"));
    }

    /// Reads a record that must exist.
    static <T> T read(Path file, Class<T> type) throws IOException {
        return new RecordFile<>(file, type)
                .read("restore the file from a copy; the clusters keep running without it")
                .orElseThrow(() -> new NoSuchFileException(file.toString()));
    }
}
