package dev.quorate.manager.host.local;

import dev.quorate.Await;
import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.manager.host.Host;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.IdentityRecord;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.host.QuarantinedData;
import dev.quorate.manager.spec.HostSpec;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// This machine, as a host: members are processes of their own that outlive the manager.
public final class LocalHost implements Host {
    private static final Duration GUARD_PATIENCE = Duration.ofSeconds(15);
    private static final Duration KILL_PATIENCE = Duration.ofSeconds(10);

    /// In its first moments a member has not yet written much of what others send it.
    private static final Duration FIRST_MOMENTS = Duration.ofSeconds(10);

    private static final Path MOUNTS = Path.of("/proc/self/mountinfo");

    /// What is set aside gets a directory and a record of its own first.
    private static final long RECORD_ROOM = 64 << 10;

    private static final int SHOWN_LINES = 20;
    private static final int CLASSIFIED_LINES = 1000;
    private static final int CLASSIFIED_BYTES = 256 << 10;

    private final InstantSource time;
    private final ProcessTable processes = new ProcessTable();
    private final WalIndexCache endedLogs = new WalIndexCache(WalReader::lastIndexIn);
    private final StartGuard guard;
    private final Quarantine asides;

    /// @param home where the manager keeps its own files; the start guard is written there
    public LocalHost(Path home, InstantSource time) {
        this.time = time;
        this.guard = new StartGuard(home.resolve("guard"), processes);
        this.asides = new Quarantine(time, processes, _ -> {});
    }

    @Override
    public HostFacts inspect(HostSpec host) throws IOException {
        var paths = MemberPaths.of(host);
        var process = running(paths);
        // What a running etcd complains about is not why it ended.
        var log =
                process instanceof HostFacts.MemberProcess.None
                        ? new MemberLog(paths).tail(CLASSIFIED_LINES, CLASSIFIED_BYTES)
                        : List.<String>of();
        var record = IdentityFile.read(paths.identityRecord());
        var data = DataDirInspector.of(paths.member());
        return new HostFacts(
                record,
                process,
                data,
                freeBytes(paths.dataDir()),
                log.subList(Math.max(0, log.size() - SHOWN_LINES), log.size()),
                FailureClassifier.classify(log),
                data == HostFacts.Data.PRESENT && !runsForLong(process)
                        ? lastIndex(paths, process)
                        : OptionalLong.empty(),
                data == HostFacts.Data.PRESENT ? writer(paths) : Optional.empty(),
                record instanceof MemberRecord.Present(var identity)
                        ? otherVolume(paths, identity)
                        : "",
                process instanceof HostFacts.MemberProcess.None
                        && !(record instanceof MemberRecord.Absent)
                        && readOnly(paths));
    }

    /// A log that cannot be read is no lost host: etcd tells what is wrong with it when it starts.
    private OptionalLong lastIndex(MemberPaths paths, HostFacts.MemberProcess process) {
        var wal = paths.member().resolve("wal");
        try {
            return process instanceof HostFacts.MemberProcess.None
                    ? endedLogs.lastIndex(wal)
                    : WalReader.lastIndex(wal);
        } catch (IOException unreadable) {
            return OptionalLong.empty();
        }
    }

    private static Optional<HostFacts.Writer> writer(MemberPaths paths) {
        try {
            return WalReader.writer(paths.member().resolve("wal"));
        } catch (IOException unreadable) {
            return Optional.empty();
        }
    }

    @Override
    public Optional<HostFacts> inspect(HostSpec host, Duration deadline)
            throws IOException, InterruptedException {
        var paths = MemberPaths.of(host);
        return TimedInspection.within(
                deadline,
                paths.dataDir(),
                () -> {
                    requireTold(paths.identityRecord());
                    return inspect(host);
                });
    }

    /// A dead disk does not even say whether there is a record: whoever decides about the member
    /// must not take its place for an empty one.
    private static void requireTold(Path record) throws IOException {
        try {
            var _ = Files.readAttributes(record, BasicFileAttributes.class);
        } catch (NoSuchFileException _) {
            // That is an answer.
        }
    }

    private boolean runsForLong(HostFacts.MemberProcess process) {
        return process instanceof HostFacts.MemberProcess.Running running
                && running.startedAt().plus(FIRST_MOMENTS).isBefore(time.instant());
    }

    private static String otherVolume(MemberPaths paths, IdentityRecord identity)
            throws IOException {
        if (identity.device().isEmpty()) {
            return "";
        }
        var then = new Device(identity.device().get());
        var now = Device.of(paths.dataDir());
        return now.equals(then)
                ? ""
                : "%s lay on device %s when %s joined, and is on %s now"
                        .formatted(paths.dataDir(), then, identity.member(), now);
    }

    private static boolean readOnly(MemberPaths paths) throws IOException {
        long free = freeBytes(paths.dataDir());
        if (free >= 0 && free < RECORD_ROOM) {
            return true;
        }
        for (var place : List.of(paths.dataDir(), paths.parent())) {
            if (Files.exists(place)
                    && (!Files.isWritable(place) || Device.of(place).givenUp(MOUNTS))) {
                return true;
            }
        }
        return false;
    }

    /// A record of a member that has joined is completed by where its data lies: an empty mount
    /// point must not look like lost data later.
    @Override
    public void writeRecord(HostSpec host, IdentityRecord identity) throws IOException {
        var paths = MemberPaths.of(host);
        switch (identity.state()) {
            case PERMITTED, PLACED -> IdentityFile.permit(paths, identity);
            case STARTED -> IdentityFile.write(paths.identityRecord(), identity);
            case JOINED ->
                    IdentityFile.latch(
                            paths.identityRecord(),
                            identity.on(Device.of(paths.dataDir()).number()));
        }
    }

    @Override
    public void start(HostSpec host, LaunchSpec order) throws IOException, InterruptedException {
        var paths = MemberPaths.of(host);
        awaitGuard(paths);
        if (processes.member(paths).isPresent()) {
            return;
        }
        try {
            Files.createDirectories(paths.parent());
            guard.start(paths, order);
        } catch (OperatorException e) {
            // Another start was a moment faster; what was asked for is done.
            if (e.code() == ErrorCode.ALREADY_RUNNING) {
                awaitGuard(paths);
                if (processes.member(paths).isPresent()) {
                    return;
                }
            }
            throw e;
        }
    }

    @Override
    public void stop(HostSpec host, Duration patience) throws IOException, InterruptedException {
        var paths = MemberPaths.of(host);
        awaitGuard(paths);
        var member = processes.member(paths);
        if (member.isEmpty()
                || ended(member.get(), paths, false, patience)
                || ended(member.get(), paths, true, KILL_PATIENCE)) {
            return;
        }
        throw new OperatorException(
                Failure.HOST_ACCESS,
                ErrorCode.PROCESS_STUCK,
                "etcd, pid %d, on %s did not end within %d s after SIGKILL"
                        .formatted(member.get().pid(), paths.dataDir(), KILL_PATIENCE.toSeconds()),
                "its data was not touched",
                "see whose it is and what it waits for: `ps -o user,stat,wchan,args -p %d`"
                        .formatted(member.get().pid()));
    }

    @Override
    public Optional<Path> quarantine(HostSpec host, String reason) throws IOException {
        return asides.setAside(MemberPaths.of(host), reason);
    }

    @Override
    public void place(HostSpec host, Path preparedMember) throws IOException {
        DataInstaller.place(MemberPaths.of(host), preparedMember);
    }

    /// The last lines of the member's log, newest last; control characters are shown as `?`.
    ///
    /// @param linesMax 1 or more; of a log of very long lines there may be fewer
    public List<String> log(HostSpec host, int linesMax) throws IOException {
        return new MemberLog(MemberPaths.of(host)).tail(linesMax, Integer.MAX_VALUE);
    }

    /// Keeps the log of a member within bounds for as long as it runs. One process at a time may do
    /// this.
    public void shortenLog(HostSpec host) throws IOException {
        new MemberLog(MemberPaths.of(host)).shorten();
    }

    /// Data of this member that was set aside, oldest first.
    public List<QuarantinedData> asides(HostSpec host) throws IOException {
        return asides.list(MemberPaths.of(host));
    }

    /// Deletes data that was set aside, for good.
    ///
    /// @param name as [QuarantinedData#name()] gives it
    /// @throws OperatorException when there is none of that name, or etcd runs on it
    public void purgeAside(HostSpec host, String name) throws IOException {
        asides.purge(MemberPaths.of(host), name);
    }

    private HostFacts.MemberProcess running(MemberPaths paths) throws IOException {
        var found = startedOrStarting(paths);
        if (found.isEmpty()) {
            return new HostFacts.MemberProcess.None();
        }
        var started =
                ProcessHandle.of(found.get().pid()).flatMap(known -> known.info().startInstant());
        return started.isPresent()
                ? new HostFacts.MemberProcess.Running(
                        found.get().pid(), started.get(), found.get().commandLine())
                : new HostFacts.MemberProcess.None();
    }

    /// A guard that a manager left at work is that member already: in a moment it is etcd, with the
    /// same pid, and perhaps between two of our looks.
    private Optional<ProcessTable.Entry> startedOrStarting(MemberPaths paths) throws IOException {
        var member = processes.member(paths);
        if (member.isPresent()) {
            return member;
        }
        var guard = processes.guard(paths).map(StartGuard::etcdToBe);
        return guard.isPresent() ? guard : processes.member(paths);
    }

    /// A manager that died while it started a member has left a guard at work, which will be that
    /// member in a moment, or gone.
    private void awaitGuard(MemberPaths paths) throws IOException, InterruptedException {
        if (!Await.until(GUARD_PATIENCE, () -> processes.guard(paths).isEmpty())) {
            throw new OperatorException(
                    Failure.TIMED_OUT,
                    ErrorCode.START_STUCK,
                    "a start guard works on %s since more than %d s; its disk may hang"
                            .formatted(paths.dataDir(), GUARD_PATIENCE.toSeconds()),
                    "nothing was changed",
                    "see what it waits for: `fuser -v '%s'`".formatted(paths.lock()));
        }
    }

    /// Signals a process and waits for its end. The handle is bound to pid and start time, and it
    /// is taken before the process is looked at again: a pid that goes to a stranger at any moment
    /// in between is not signalled.
    private boolean ended(
            ProcessTable.Entry member, MemberPaths paths, boolean forcibly, Duration patience)
            throws IOException, InterruptedException {
        var handle = ProcessHandle.of(member.pid());
        if (handle.isPresent() && processes.isStillMember(member, paths)) {
            if (forcibly) {
                handle.get().destroyForcibly();
            } else {
                handle.get().destroy();
            }
        }
        return Await.until(patience, () -> processes.hasEnded(member));
    }

    /// A `File` asks the kernel about the path; a `FileStore` first reads the table of all mounts,
    /// which is a lot for a look that is repeated for ever.
    private static long freeBytes(Path dataDir) {
        for (var path = dataDir; path != null; path = path.getParent()) {
            if (Files.exists(path)) {
                return DiskSpace.free(path);
            }
        }
        return -1;
    }
}
