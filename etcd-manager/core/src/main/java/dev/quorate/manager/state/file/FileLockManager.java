package dev.quorate.manager.state.file;

import dev.quorate.Deadline;
import dev.quorate.Remedy;
import dev.quorate.io.DurableFiles;
import dev.quorate.io.Shutdown;
import dev.quorate.manager.host.local.ProcessStart;
import dev.quorate.manager.json.RecordFile;
import dev.quorate.manager.state.LockManager;
import dev.quorate.manager.state.StateStore.EpochSource;
import dev.quorate.manager.state.YieldingLocks;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;

/// Implements locks with files on the local machine.
///
/// Each epoch is a file, created with a hard link that only one process can make. The highest epoch
/// holds the lock, and the file's modification time is its heartbeat. A suspended process therefore
/// cannot block others indefinitely.
///
/// @param past lets epochs continue if their files are lost
public record FileLockManager(Path directory, EpochSource past) implements YieldingLocks {

    private static final Logger LOG = LoggerFactory.getLogger(FileLockManager.class);
    private static final Duration HEARTBEAT = Duration.ofMillis(500);

    /// The time to watch a stale heartbeat before taking over. The clock may have jumped, or the
    /// machine may have slept.
    private static final Duration STALE_HEARTBEAT_WAIT = Duration.ofMillis(1_200);

    @Override
    public void withdrawYieldRequest(Role role) throws IOException {
        Files.deleteIfExists(directory.resolve(yieldRequestFile(role)));
    }

    @Override
    public void requestYield(Role role, String what, String user) throws IOException {
        new RecordFile<>(directory.resolve(yieldRequestFile(role)), Holder.class)
                .write(Holder.self(what, user, false, 0));
    }

    @Override
    public Optional<Holder> waiter(Role role) throws IOException {
        var file = directory.resolve(yieldRequestFile(role));
        // A waiting process refreshes its request, but a suspended one does not.
        Optional<Holder> waiter = read(file).filter(FileLockManager::running);
        if (waiter.isPresent() && modified(file).filter(FileLockManager::fresh).isPresent()) {
            return waiter;
        }
        return Optional.empty();
    }

    @Override
    public HeldLock take(Role role, String what, String user, boolean yields) throws IOException {
        FileStateStore.requireWritable(directory);
        var current = current(role);
        if (current.isPresent() && alive(role, current.get())) {
            throw LockManager.busy(current.get());
        }
        long last = current.isPresent() ? current.get().epoch() : past(role);
        var mine = Holder.self(what, user, yields, last + 1);
        var file = file(role, mine.epoch());
        if (!create(file, mine)) {
            throw LockManager.busy(current(role).orElse(mine));
        }
        var lock = new HeldFileLock(role, mine, file);
        var taken = false;
        try {
            var epochs = epochs(role);
            if (epochs.getLast() != mine.epoch()) {
                throw LockManager.busy(current(role).orElse(mine));
            }
            for (var earlier : epochs.subList(0, epochs.size() - 1)) {
                Files.deleteIfExists(file(role, earlier));
            }
            taken = true;
            return lock;
        } finally {
            if (!taken) {
                // Otherwise the heartbeat would continue until this process exits.
                lock.close();
            }
        }
    }

    /// @return false if another process has created the file
    private static boolean create(Path file, Holder holder) throws IOException {
        var draft = file.resolveSibling("." + UUID.randomUUID() + ".partial");
        try {
            new RecordFile<>(draft, Holder.class).write(holder);
            Files.createLink(file, draft);
            return true;
        } catch (FileAlreadyExistsException faster) {
            return false;
        } finally {
            Files.deleteIfExists(draft);
        }
    }

    /// Returns the last epoch from the journal if there is no lock file. If a file appears
    /// meanwhile, another process has won.
    private long past(Role role) throws IOException {
        if (role != Role.OPERATION || !epochs(role).isEmpty()) {
            return 0;
        }
        long highest = past.highestEpoch();
        return epochs(role).isEmpty() ? highest : 0;
    }

    @Override
    public Optional<Holder> holder(Role role) throws IOException {
        return current(role)
                .filter(holder -> !holder.released() && running(holder))
                .filter(holder ->
                        heartbeat(role, holder.epoch()).map(FileLockManager::fresh).orElse(false));
    }

    @Override
    public Optional<Holder> predecessor(Role role) throws IOException {
        return current(role).filter(holder -> !holder.released() && running(holder));
    }

    /// Returns whether a heartbeat is recent. One far in the future is stale, because it was
    /// written before the clock was set back.
    private static boolean fresh(Instant beat) {
        return Duration.between(beat, Instant.now()).abs().compareTo(HEARTBEAT_TIMEOUT) < 0;
    }

    private boolean alive(Role role, Holder holder) {
        if (holder.released() || !running(holder)) {
            return false;
        }
        var beat = heartbeat(role, holder.epoch());
        if (beat.isEmpty() || fresh(beat.get())) {
            return beat.isPresent();
        }
        var deadline = Deadline.after(STALE_HEARTBEAT_WAIT);
        while (!deadline.expired()) {
            Deadline.park(POLL_INTERVAL);
            if (!heartbeat(role, holder.epoch()).equals(beat)) {
                return true;
            }
        }
        return false;
    }

    /// Returns whether the holder's process may exist. For a holder in another container, only the
    /// heartbeat decides.
    private static boolean running(Holder holder) {
        if (!holder.namespace().equals(ProcessStart.namespace())) {
            return true;
        }
        return ProcessStart.of(holder.pid())
                .filter(now -> holder.started().map(now::equals).orElse(true))
                .isPresent();
    }

    private static String prefix(Role role) {
        return role.name().toLowerCase(Locale.ROOT) + ".lock.";
    }

    private static String yieldRequestFile(Role role) {
        return role.name().toLowerCase(Locale.ROOT) + ".yield.json";
    }

    private Path file(Role role, long epoch) {
        return directory.resolve("%s%010d.json".formatted(prefix(role), epoch));
    }

    private Optional<Instant> heartbeat(Role role, long epoch) {
        return modified(file(role, epoch));
    }

    private static Optional<Instant> modified(Path file) {
        try {
            return Optional.of(Files.getLastModifiedTime(file).toInstant());
        } catch (IOException gone) {
            return Optional.empty();
        }
    }

    /// Returns the epochs in ascending order.
    private List<Long> epochs(Role role) throws IOException {
        var epochs = new ArrayList<Long>();
        try (var files = Files.newDirectoryStream(directory, prefix(role) + "*.json")) {
            for (var file : files) {
                var name = Objects.toString(file.getFileName());
                epochs.add(
                        Long.parseLong(
                                name.substring(
                                        prefix(role).length(), name.length() - ".json".length())));
            }
        }
        epochs.sort(null);
        return epochs;
    }

    private Optional<Holder> current(Role role) throws IOException {
        var epochs = epochs(role);
        return epochs.isEmpty() ? Optional.empty() : read(file(role, epochs.getLast()));
    }

    private static Optional<Holder> read(Path file) throws IOException {
        return new RecordFile<>(file, Holder.class)
                .read(
                        Remedy.check(
                                "restore the file from a copy; the clusters keep running without"
                                        + " it"));
    }

    private final class HeldFileLock implements HeldLock {
        private final Role role;
        private volatile Holder mine;
        private volatile Path file;
        private final Thread heartbeatThread;
        private volatile boolean ended;

        private HeldFileLock(Role role, Holder mine, Path file) {
            this.role = role;
            this.mine = mine;
            this.file = file;
            // Use a platform thread, because hung disks can block all carriers of virtual threads.
            this.heartbeatThread = Thread.ofPlatform().daemon().name("heartbeat").start(this::beat);
        }

        @Override
        public long epoch() {
            return mine.epoch();
        }

        @Override
        public void check() throws IOException {
            Shutdown.blockIfExiting();
            if (!last()) {
                throw LockManager.lockLost();
            }
        }

        @Override
        public void raiseAbove(long seen) throws IOException {
            check();
            var raised =
                    Holder.self(
                            mine.command(),
                            mine.user(),
                            mine.yields(),
                            Math.max(seen, epoch()) + 1);
            var next = file(role, raised.epoch());
            if (!create(next, raised)) {
                throw LockManager.lockLost();
            }
            // Another process may have taken over since the check.
            if (!epochs(role).stream()
                    .filter(other -> other >= epoch())
                    .toList()
                    .equals(List.of(epoch(), raised.epoch()))) {
                Files.deleteIfExists(next);
                throw LockManager.lockLost();
            }
            DurableFiles.syncParent(next);
            var previous = file;
            mine = raised;
            file = next;
            Files.deleteIfExists(previous);
        }

        private boolean last() throws IOException {
            var epochs = epochs(role);
            return !epochs.isEmpty() && epochs.getLast() == mine.epoch();
        }

        private void beat() {
            while (!ended) {
                Deadline.park(HEARTBEAT);
                try {
                    Files.setLastModifiedTime(file, FileTime.from(Instant.now()));
                } catch (IOException missed) {
                    // The next heartbeat retries. If all of them fail, another process takes over,
                    // as intended.
                    LOG.debug("missed a heartbeat", missed);
                }
            }
        }

        @Override
        public void close() throws IOException {
            ended = true;
            if (last()) {
                new RecordFile<>(file, Holder.class).write(mine.asReleased());
            }
            LockSupport.unpark(heartbeatThread);
        }
    }
}
