package dev.quorate.app.rescue;

import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.EtcdInstaller;
import dev.quorate.app.ProgressListener;
import dev.quorate.backup.foreign.DamagedFile;
import dev.quorate.backup.foreign.MissingWrites;
import dev.quorate.backup.foreign.TemporaryDirectory;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.InstalledRelease;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.release.install.EtcdReleases;
import dev.quorate.manager.spec.RancherServer;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.restore.rescue.Rescue;
import dev.quorate.restore.rescue.RescueResult;
import dev.quorate.restore.rescue.Verdict;
import dev.quorate.restore.rescue.read.Damage;
import dev.quorate.restore.rescue.read.StoppedMember;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// Diagnoses the data directories of stopped members, or a single database or snapshot file, and
/// writes a snapshot file from them. It only reads them, and does not use the state directory.
/// [Rescue] has the algorithm.
public final class RescueService implements Closeable {

    private static final String UNCHANGED = "Nothing was changed.";

    private final EtcdInstaller installer;
    private final Machine machine;
    private final InstantSource clock;
    private final TemporaryDirectory unpacked;
    private final Optional<RancherServer> server;
    private final List<StoppedMember> directories = new ArrayList<>();
    private final List<Damage> findings = new ArrayList<>();

    /// Calls [RescueService#open] with the collaborators.
    public interface Opener {
        RescueService open(List<Path> paths, ProgressListener progress)
                throws IOException, InterruptedException;
    }

    /// The damage in all directories; none if etcd can read them.
    public record Diagnosis(List<Damage> damage) {}

    /// A rescued file.
    ///
    /// @param etcdVersion the release that replayed the log, and whose tool the procedures use
    public record Rescued(
            @JsonUnwrapped RescueResult result,
            String file,
            String etcdVersion,
            List<Damage> damage,
            RescueProcedures procedures) {}

    private RescueService(
            EtcdInstaller installer,
            Machine machine,
            InstantSource clock,
            Optional<RancherServer> server) {
        this.server = server;
        this.installer = installer;
        this.machine = machine;
        this.clock = clock;
        this.unpacked = TemporaryDirectory.outsideState(machine.environment());
    }

    /// @param server the k3s or RKE2 server on this machine whose data is at one of the paths
    /// @throws OperatorException [Failure#BAD_INPUT] if a path has no etcd data or is in use, or
    ///   the directories are from different clusters
    public static RescueService open(
            EtcdInstaller installer,
            Machine machine,
            InstantSource clock,
            Optional<RancherServer> server,
            List<Path> paths,
            ProgressListener progress)
            throws IOException {
        var service = new RescueService(installer, machine, clock, server);
        try (var _ = progress.task("Reading the data")) {
            for (var path : paths) {
                service.add(service.read(path, paths.size(), progress));
            }
            return service;
        } catch (InternalError fault) {
            service.close();
            throw Rescue.unreadable(fault);
        } catch (OperatorException failed) {
            service.close();
            throw service.withStopCommand(failed);
        } catch (Throwable failed) {
            service.close();
            throw failed;
        }
    }

    private OperatorException withStopCommand(OperatorException failed) {
        if (server.isPresent() && failed.remedy().equals(StoppedMember.STOP)) {
            return failed.withRemedy(Remedy.shell(server.get().stopCommand()));
        }
        return failed;
    }

    /// Opens a data directory or a single file. Nothing ties a single file to the log of a
    /// directory, so the two are never combined.
    private StoppedMember read(Path path, int sources, ProgressListener progress)
            throws IOException {
        Optional<Path> directory = StoppedMember.containing(path);
        if (directory.isPresent() || !Files.isRegularFile(path)) {
            return StoppedMember.open(directory.orElse(path));
        }
        if (sources > 1) {
            throw ErrorCode.USAGE.error(
                    "%s is a file, and a file is rescued alone".formatted(path),
                    Subcommand.DR_RESCUE.with(path.toString(), "--dry-run"));
        }
        try (var transfer = progress.transfer()) {
            return StoppedMember.open(DamagedFile.open(path, unpacked, transfer));
        }
    }

    private void add(StoppedMember directory) throws IOException {
        var others = List.copyOf(directories);
        directories.add(directory);
        findings.addAll(Rescue.diagnose(directory));
        for (var other : others) {
            if (directory.foreignTo(other)) {
                throw ErrorCode.USAGE.error(
                        "%s and %s belong to different clusters, or are from before and after a restore"
                                .formatted(other.path(), directory.path()),
                        command(other)
                                .with("--dry-run")
                                .then(command(directory).with("--dry-run")));
            }
        }
    }

    private static Remedy command(StoppedMember directory) {
        return Subcommand.DR_RESCUE.with(directory.path().toString());
    }

    public Diagnosis diagnosis() {
        return new Diagnosis(List.copyOf(findings));
    }

    /// Writes the file, which must not exist. Temporary files are kept next to it.
    ///
    /// @param version the etcd release that replays the log; empty for one of the data's version
    /// @throws OperatorException [Failure#MISMATCH] if no key could be rescued
    public Rescued rescue(
            Path target,
            boolean includeDoubtful,
            Optional<EtcdVersion> version,
            ProgressListener progress)
            throws IOException, InterruptedException {
        Path file = target.toAbsolutePath().normalize();
        requireWritable(file);
        String minor = minor(version, progress);
        EtcdBinaries etcd =
                version.isPresent()
                        ? installer.binaries(version.get(), progress)
                        : binaries(minor, progress);
        try (var work = new TemporaryDirectory(ScratchDirectory.beside(file));
                var _ = progress.interruptible(UNCHANGED)) {
            Path written = work.resolve("rescued.db", 0);
            var options =
                    new Rescue.Options(minor, () -> etcd, includeDoubtful, Long.MAX_VALUE, work);
            RescueResult result = run(options, written, progress);
            if (result.empty()) {
                throw nothingRescued(result.doubtful().names().keyCount());
            }
            DurableFiles.sync(written);
            requireWritable(file);
            DurableFiles.rename(written, file);
            return new Rescued(
                    result,
                    file.toString(),
                    etcd.version().toString(),
                    diagnosis().damage(),
                    procedures(file, etcd));
        }
    }

    private RescueProcedures procedures(Path file, EtcdBinaries etcd) throws IOException {
        if (server.isPresent()) {
            return RescueProcedures.of(file, server.get(), clock.instant());
        }
        return RescueProcedures.of(file, etcd, directories, clock.instant());
    }

    private static OperatorException nothingRescued(long doubtfulKeys) {
        if (doubtfulKeys > 0) {
            return ErrorCode.NOTHING_RESCUED.error(
                    "found only " + Text.count(doubtfulKeys, "doubtful key"),
                    Remedy.repeat().with("--include-doubtful"));
        }
        return ErrorCode.NOTHING_RESCUED.error(
                "found no key that can be rescued",
                Remedy.check(
                        "add the data directories of other members to the command, or restore a"
                                + " backup"));
    }

    /// Writes the data to a temporary file for a restore, which needs a state that the cluster had.
    ///
    /// @param missing is told if that state may not be the last
    public Path snapshot(
            TemporaryDirectory work, Consumer<MissingWrites> missing, ProgressListener progress)
            throws IOException, InterruptedException {
        Path file = work.resolve("rescued.db", 0);
        String minor = minor(Optional.empty(), progress);
        Rescue.Binaries etcd = () -> binaries(minor, progress);
        RescueResult result =
                run(new Rescue.Options(minor, etcd, false, Long.MAX_VALUE, work), file, progress);
        var directory = directories.getFirst();
        String damage =
                diagnosis().damage().stream()
                        .map(Damage::description)
                        .collect(Collectors.joining(" "));
        if (!result.verdict().consistent() || result.empty()) {
            throw ErrorCode.SNAPSHOT_CORRUPT.error(
                    "the data in %s cannot be read exactly (verdict: %s)"
                            .formatted(directory.path(), result.verdict().label()),
                    (damage + " " + UNCHANGED).strip(),
                    command(directory)
                            .with("--to-file", "rescued.db")
                            .comment("reports what is lost"));
        }
        progress.note(
                "Read %s: %s (verdict: %s)"
                        .formatted(directory.path(), result.source(), result.verdict().label()));
        if (!damage.isEmpty()) {
            progress.warning(damage);
        }
        if (result.verdict() != Verdict.EXACT) {
            missing.accept(
                    MissingWrites.rescuable(
                            "the write-ahead log is incomplete, so writes after revision %d may be missing"
                                    .formatted(result.revision()),
                            directory.path()));
        }
        return file;
    }

    private RescueResult run(Rescue.Options options, Path file, ProgressListener progress)
            throws IOException, InterruptedException {
        try (var _ = progress.task("Replaying the log and verifying the result")) {
            RescueResult result = Rescue.run(directories, options, file);
            for (var directory : directories) {
                directory.requireUnchanged();
            }
            return result;
        } catch (OperatorException failed) {
            throw withStopCommand(failed);
        }
    }

    private void requireWritable(Path file) throws IOException {
        var parent = file.getParent();
        if (parent == null || Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
            throw badFile(ErrorCode.FILE_EXISTS, file + " already exists");
        }
        if (!Files.isDirectory(parent)) {
            throw badFile(
                    ErrorCode.FILE_NOT_FOUND, "the directory %s does not exist".formatted(parent));
        }
        for (var directory : directories) {
            if (parent.toRealPath().startsWith(directory.path().toRealPath())) {
                throw badFile(
                        ErrorCode.USAGE,
                        "cannot write %s: it is inside the data directory".formatted(file));
            }
        }
    }

    private static OperatorException badFile(ErrorCode code, String problem) {
        return code.error(problem, Remedy.check("pass another path to --to-file"))
                .as(Failure.BAD_INPUT);
    }

    private String minor(Optional<EtcdVersion> wanted, ProgressListener progress)
            throws IOException {
        var found = new ArrayList<String>();
        for (var directory : directories) {
            directory.version().ifPresent(found::add);
        }
        var minor = found.stream().max(Comparator.comparing(EtcdVersion::ofLine));
        if (minor.isEmpty() && wanted.isEmpty()) {
            progress.warning(
                    "the data does not show its etcd version, so %s is assumed; set another with --etcd-version"
                            .formatted(EtcdVersion.DEFAULT.line()));
        }
        var data = minor.map(EtcdVersion::ofLine);
        if (wanted.isPresent()
                && data.isPresent()
                && !wanted.get().canStartOnDataFrom(data.get())) {
            throw ErrorCode.USAGE.error(
                    "etcd %s cannot read data of etcd %s".formatted(wanted.get(), minor.get()),
                    Remedy.check("run the same command without --etcd-version"));
        }
        return minor.orElse(wanted.orElse(EtcdVersion.DEFAULT).line());
    }

    /// Returns the binaries of a minor version. Any release on this machine is preferred, because a
    /// download may be impossible.
    private EtcdBinaries binaries(String minor, ProgressListener progress)
            throws IOException, InterruptedException {
        var installed =
                EtcdReleases.on(machine).list().stream()
                        .map(InstalledRelease::version)
                        .filter(version -> version.line().equals(minor))
                        .filter(version -> version.runnable().equals(version))
                        .findFirst();
        try {
            return installer.binaries(installed.orElse(EtcdVersion.ofLine(minor)), progress);
        } catch (OperatorException unavailable) {
            var copy = EtcdReleases.on(machine).findOnlyCopy(minor).orElseThrow(() -> unavailable);
            progress.note(
                    "Using the copy of etcd %s from %s".formatted(copy.version(), copy.detail()));
            return copy;
        }
    }

    @Override
    public void close() throws IOException {
        directories.forEach(StoppedMember::close);
        unpacked.close();
    }
}
