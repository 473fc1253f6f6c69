package dev.quorate.manager.host.local;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.manager.claim.host.FencingTokenFile;
import dev.quorate.manager.claim.model.Claimant;
import dev.quorate.manager.host.DataFiles;
import dev.quorate.manager.host.Device;
import dev.quorate.manager.host.FailureClassifier;
import dev.quorate.manager.host.Host;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.Hosts;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.host.QuarantinedData;
import dev.quorate.manager.host.RecordReading;
import dev.quorate.manager.host.WalReader;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.EtcdBinary;
import dev.quorate.manager.release.ExternalCommand;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.HostPath;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/// Implements [Host] for this machine. Members are separate processes that outlive the manager.
public final class LocalHost implements Hosts {
    private static final Duration GUARD_TIMEOUT = Duration.ofSeconds(15);
    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(10);

    /// During this period a member has written little of what its peers send it.
    private static final Duration STARTUP_PERIOD = Duration.ofSeconds(10);

    private static final Path MOUNTS = Path.of("/proc/self/mountinfo");

    private static final int CLASSIFIED_LINES = 1000;
    private static final int CLASSIFIED_BYTES = 256 << 10;

    private final InstantSource time;
    private final ProcessTable processes = new ProcessTable();
    private final WalIndexCache walIndexes = new WalIndexCache(WalReader::lastIndexIn);
    private final StartGuard guard;
    private final Quarantine quarantine;
    private final Optional<FencingTokenFile> tokens;

    /// Opens hosts that no other manager can know.
    ///
    /// @param stateDirectory the manager's state directory, where the start guard script is written
    public LocalHost(Path stateDirectory, InstantSource time) {
        this(stateDirectory, time, Optional.empty());
    }

    /// Opens the hosts of a cluster, which refuse an earlier manager.
    public LocalHost(Path stateDirectory, InstantSource time, String clusterUid, Claimant manager) {
        this(
                stateDirectory,
                time,
                Optional.of(
                        new FencingTokenFile(
                                host -> MemberPaths.of(host).token(clusterUid), manager)));
    }

    private LocalHost(Path stateDirectory, InstantSource time, Optional<FencingTokenFile> tokens) {
        this.tokens = tokens;
        this.time = time;
        this.guard = new StartGuard(stateDirectory.resolve("guard"), processes);
        this.quarantine = new Quarantine(time, processes, _ -> {});
    }

    @Override
    public HostFacts inspect(HostSpec host) throws IOException {
        var paths = MemberPaths.of(host);
        var process = running(paths);
        // Errors that a running etcd logs are not exit causes.
        var log =
                process instanceof HostFacts.MemberProcess.None
                        ? new MemberLog(paths).tail(CLASSIFIED_LINES, CLASSIFIED_BYTES)
                        : List.<String>of();
        var record = MemberRecordFile.read(paths.memberRecord());
        var data = DataDirInspector.of(paths.member());
        return new HostFacts(
                record,
                process,
                data,
                freeBytes(paths.dataDir()),
                log.subList(Math.max(0, log.size() - HostFacts.LOG_LINES), log.size()),
                FailureClassifier.classify(log),
                data == HostFacts.Data.PRESENT && !isPastStartup(process)
                        ? lastIndex(paths, process)
                        : OptionalLong.empty(),
                data == HostFacts.Data.PRESENT ? writer(paths) : Optional.empty(),
                record instanceof RecordReading.Present(var memberRecord)
                        ? otherVolume(paths, memberRecord)
                        : "",
                process instanceof HostFacts.MemberProcess.None
                        && !(record instanceof RecordReading.Absent)
                        && readOnly(paths),
                Optional.empty(),
                tokens.isPresent() ? tokens.get().read(host) : Optional.empty(),
                data == HostFacts.Data.UNREADABLE ? List.of() : Quarantine.returned(paths),
                DataFiles.list(paths.member()));
    }

    @Override
    public void claim(HostSpec host) throws IOException {
        if (tokens.isPresent()) {
            tokens.get().claim(host);
        }
    }

    /// Returns the paths for a change, after the host has admitted the manager.
    private MemberPaths claimed(HostSpec host) throws IOException {
        claim(host);
        return MemberPaths.of(host);
    }

    /// Returns the last index in the member's WAL, or empty if it is unreadable. An unreadable WAL
    /// does not mean that the host is lost. etcd reports the problem when it starts.
    private OptionalLong lastIndex(MemberPaths paths, HostFacts.MemberProcess process) {
        var wal = paths.member().resolve("wal");
        try {
            return process instanceof HostFacts.MemberProcess.None
                    ? walIndexes.lastIndex(wal)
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
                    requireAccessible(paths.memberRecord());
                    return inspect(host);
                });
    }

    @Override
    public boolean diskHangs(HostSpec host) throws InterruptedException {
        return TimedInspection.waitsForDisk(MemberPaths.of(host).dataDir());
    }

    /// Fails if it is unknown whether the record exists, as on a failed disk. Callers must not
    /// mistake that for an unused host.
    private static void requireAccessible(Path record) throws IOException {
        try {
            var _ = Files.readAttributes(record, BasicFileAttributes.class);
        } catch (NoSuchFileException _) {
            // The record is known to be absent.
        }
    }

    private boolean isPastStartup(HostFacts.MemberProcess process) {
        return process instanceof HostFacts.MemberProcess.Running running
                && running.startedAt().plus(STARTUP_PERIOD).isBefore(time.instant());
    }

    private static String otherVolume(MemberPaths paths, MemberRecord memberRecord)
            throws IOException {
        return memberRecord.device().isEmpty()
                ? ""
                : Device.of(paths.dataDir()).change(paths.dataDir(), memberRecord);
    }

    private static boolean readOnly(MemberPaths paths) throws IOException {
        long free = freeBytes(paths.dataDir());
        if (free >= 0 && free < HostFacts.QUARANTINE_BYTES_MIN) {
            return true;
        }
        for (var place : List.of(paths.dataDir(), paths.parent())) {
            if (Files.exists(place)
                    && (!Files.isWritable(place) || Device.of(place).isEmergencyReadOnly(MOUNTS))) {
                return true;
            }
        }
        return false;
    }

    /// Adds the device number to a `JOINED` record, so that an empty mount point is not later
    /// mistaken for lost data.
    @Override
    public void writeRecord(HostSpec host, MemberRecord memberRecord) throws IOException {
        var paths = claimed(host);
        switch (memberRecord.state()) {
            case PERMITTED, PLACED -> MemberRecordFile.permit(paths, memberRecord);
            case STARTED -> MemberRecordFile.write(paths.memberRecord(), memberRecord);
            case JOINED ->
                    MemberRecordFile.recordJoined(
                            paths.memberRecord(),
                            memberRecord.withDevice(Device.of(paths.dataDir()).number()));
        }
    }

    @Override
    public void start(HostSpec host, LaunchSpec launch) throws IOException, InterruptedException {
        var paths = claimed(host);
        awaitGuard(paths);
        if (processes.member(paths).isPresent()) {
            return;
        }
        try {
            Files.createDirectories(paths.parent());
            guard.start(paths, launch);
        } catch (OperatorException e) {
            // A concurrent start won the race, so the member is running as requested.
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
    public void stop(HostSpec host, Duration timeout) throws IOException, InterruptedException {
        var paths = claimed(host);
        awaitGuard(paths);
        var member = processes.member(paths);
        if (member.isEmpty()
                || signalAndAwait(member.get(), paths, false, timeout)
                || signalAndAwait(member.get(), paths, true, KILL_TIMEOUT)) {
            return;
        }
        throw ErrorCode.HOST_COMMAND_FAILED.error(
                "cannot stop etcd (PID %d) on %s: it did not exit within %s after SIGKILL"
                        .formatted(
                                member.get().pid(), paths.dataDir(), Text.duration(KILL_TIMEOUT)),
                "The member's data was not changed.",
                Remedy.shell("ps -o user,stat,wchan,args -p " + member.get().pid())
                        .comment("shows its owner and what it is waiting for"));
    }

    @Override
    public Optional<HostPath> quarantine(HostSpec host, String reason) throws IOException {
        return quarantine
                .quarantine(claimed(host), reason)
                .map(path -> new HostPath(path.toString()));
    }

    @Override
    public RestoreSite inspectForRestore(HostSpec host, EtcdVersion version) throws IOException {
        Path data = host.localDataDir();
        Optional<Problem> obstacle =
                Stream.of(data, data.resolve("member"))
                        .filter(directory ->
                                Files.exists(directory) && !Files.isWritable(directory))
                        .findFirst()
                        .map(directory -> new Problem(directory + " is not writable"));
        return new RestoreSite(Optional.empty(), 0, obstacle);
    }

    @Override
    public void installData(HostSpec host, Path preparedMember) throws IOException {
        DataInstaller.install(claimed(host), preparedMember);
    }

    @Override
    public List<String> log(HostSpec host, int linesMax) throws IOException {
        return new MemberLog(MemberPaths.of(host)).tail(linesMax, Integer.MAX_VALUE);
    }

    @Override
    public void copyData(HostSpec host, Optional<String> quarantined, Path target)
            throws IOException {
        FileTree.copyDurably(
                host.localDataDir().resolve(quarantined.orElse("")).resolve("member").toRealPath(),
                target);
    }

    @Override
    public void rotateLog(HostSpec host) throws IOException {
        new MemberLog(MemberPaths.of(host)).rotate();
    }

    @Override
    public List<QuarantinedData> listQuarantined(HostSpec host) throws IOException {
        return quarantine.list(MemberPaths.of(host));
    }

    @Override
    public void purgeQuarantined(HostSpec host, String name) throws IOException {
        quarantine.purge(claimed(host), name);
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

    /// Counts a running start guard as the member. It is about to become etcd with the same PID,
    /// possibly between two checks.
    private Optional<ProcessTable.Entry> startedOrStarting(MemberPaths paths) throws IOException {
        var member = processes.member(paths);
        if (member.isPresent()) {
            return member;
        }
        var guard = processes.guard(paths).map(StartGuard::asEtcdProcess);
        return guard.isPresent() ? guard : processes.member(paths);
    }

    /// Waits for a start guard left behind by a manager that died. It will shortly become the
    /// member or exit.
    private void awaitGuard(MemberPaths paths) throws IOException, InterruptedException {
        if (!Deadline.after(GUARD_TIMEOUT).await(() -> processes.guard(paths).isEmpty())) {
            throw ErrorCode.TIMED_OUT.error(
                    "the start guard for %s has not finished after %s"
                            .formatted(paths.dataDir(), Text.duration(GUARD_TIMEOUT)),
                    Remedy.shell("fuser -v '%s'".formatted(paths.lock()))
                            .comment("shows the blocked process"));
        }
    }

    /// Signals a process and waits for it to exit. The handle is bound to the PID and start time,
    /// and is taken before the process is checked again, so a reused PID is never signaled.
    private boolean signalAndAwait(
            ProcessTable.Entry member, MemberPaths paths, boolean forcibly, Duration timeout)
            throws IOException, InterruptedException {
        var handle = ProcessHandle.of(member.pid());
        if (handle.isPresent() && processes.isStillMember(member, paths)) {
            if (forcibly) {
                handle.get().destroyForcibly();
            } else {
                handle.get().destroy();
            }
        }
        return Deadline.after(timeout).await(() -> processes.hasEnded(member));
    }

    @Override
    public Optional<Problem> checkV2Store(HostSpec host, EtcdBinaries binaries)
            throws IOException, InterruptedException {
        var command =
                List.of(
                        binaries.verified(EtcdBinary.ETCDUTL).toString(),
                        "check",
                        "v2store",
                        "--data-dir",
                        host.dataDir().text());
        var result =
                new ExternalCommand(command, binaries.directory(), Map.of())
                        .run(Duration.ofMinutes(2));
        return result.succeeded() ? Optional.empty() : Optional.of(new Problem(result.lastLine()));
    }

    private static long freeBytes(Path dataDir) {
        for (var path = dataDir; path != null; path = path.getParent()) {
            if (Files.exists(path)) {
                return DiskSpace.free(path);
            }
        }
        return -1;
    }
}
