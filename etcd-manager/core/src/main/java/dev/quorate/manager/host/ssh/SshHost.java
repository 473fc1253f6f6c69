package dev.quorate.manager.host.ssh;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.certs.KeyPairDirectory;
import dev.quorate.certs.MemberFiles;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.claim.host.ClaimScript;
import dev.quorate.manager.claim.model.Claimant;
import dev.quorate.manager.host.GuardRefusal;
import dev.quorate.manager.host.GuardScript;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.HostScript;
import dev.quorate.manager.host.Hosts;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.host.MemberRecordFormat;
import dev.quorate.manager.host.QuarantineName;
import dev.quorate.manager.host.QuarantinedData;
import dev.quorate.manager.host.RecordReading;
import dev.quorate.manager.host.RecordRules;
import dev.quorate.manager.host.Upload;
import dev.quorate.manager.host.ssh.SshConnection.Result;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.EtcdBinary;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.release.Platform;
import dev.quorate.manager.release.ReleaseProgress;
import dev.quorate.manager.release.install.EtcdReleases;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.HostPath;

import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/// Runs one cluster's members as systemd units on servers. Each operation calls a function of
/// `read.sh` or `change.sh` over SSH.
public final class SshHost implements Hosts {
    private static final String READ = script("read.sh");
    private static final String CHANGE = script("change.sh");

    /// The exit code of `fail` in `common.sh`.
    private static final int REFUSED = 3;

    private static final Duration READ_MAX = Duration.ofSeconds(30);
    private static final Duration CHANGE_MAX = Duration.ofMinutes(2);

    /// Long, because each inspection that is given up leaves a blocked process on a host whose disk
    /// hangs.
    private static final Duration BACKGROUND_MAX = Duration.ofMinutes(10);

    /// Enough for the largest database on a slow link. SSH detects a dead link much earlier.
    private static final Duration COPY_MAX = Duration.ofHours(6);

    private static final Duration DISK_CHECK_MAX = Duration.ofSeconds(3);

    /// The daemon must not wait for a slow server in each observation.
    private static final Duration DISK_CHECK_VALIDITY = Duration.ofSeconds(30);

    private record DiskCheck(boolean hangs, Deadline validity) {}

    private final Map<HostSpec, DiskCheck> diskChecks = new ConcurrentHashMap<>();
    private final Owner owner;
    private final ServerLayout layout;
    private final Outages outages;
    private final Optional<Fence> fence;

    /// The highest epoch that any inspection has found.
    private final AtomicLong reported;

    /// The value of [#reported] at the first change under this lock, or -1 before that.
    private final AtomicLong inherited = new AtomicLong(-1);

    /// The cluster whose members run on the servers.
    ///
    /// @param certificates returns a member's certificates in the state directory
    public record Owner(
            Path stateRoot,
            String cluster,
            String clusterUid,
            Function<String, MemberFiles> certificates,
            Claimant claimant,
            InstantSource clock) {}

    public SshHost(Owner owner) {
        this(owner, new Outages(), new AtomicLong(), Optional.empty());
    }

    private SshHost(Owner owner, Outages outages, AtomicLong reported, Optional<Fence> fence) {
        this.reported = reported;
        this.owner = owner;
        this.layout = new ServerLayout(owner.cluster());
        this.outages = outages;
        this.fence = fence;
    }

    @Override
    public SshHost fenced(Fence lock) {
        return new SshHost(owner, outages, reported, Optional.of(lock));
    }

    @Override
    public void claim(HostSpec host) throws IOException {
        succeeded(
                host,
                "record this manager",
                runFenced(host, List.of("true"), _ -> {}, ClaimScript.CLAIM_MAX));
    }

    @Override
    public HostFacts inspect(HostSpec host) throws IOException {
        return facts(ServerFacts.parse(host, layout, read(host, READ_MAX, "inspect")));
    }

    @Override
    public Optional<HostFacts> inspect(HostSpec host, Duration deadline)
            throws IOException, InterruptedException {
        try {
            return Optional.of(
                    facts(ServerFacts.parse(host, layout, read(host, deadline, "inspect"))));
        } catch (ClosedByInterruptException _) {
            var _ = Thread.interrupted();
            throw new InterruptedException();
        } catch (SshException failed) {
            if (failed.error().code() == ErrorCode.SSH_TIMEOUT) {
                return Optional.empty();
            }
            throw failed;
        }
    }

    @Override
    public boolean diskHangs(HostSpec host) throws InterruptedException {
        DiskCheck last = diskChecks.get(host);
        if (last == null || last.validity().expired()) {
            last = new DiskCheck(checkDisk(host), Deadline.after(DISK_CHECK_VALIDITY));
            diskChecks.put(host, last);
        }
        return last.hangs();
    }

    private boolean checkDisk(HostSpec host) throws InterruptedException {
        try {
            List<String> call = List.of("disk_hangs", "/proc", host.dataDir().text());
            return run(host, READ, "-", call, _ -> {}, DISK_CHECK_MAX).out().strip().equals("yes");
        } catch (ClosedByInterruptException _) {
            var _ = Thread.interrupted();
            throw new InterruptedException();
        } catch (IOException _) {
            return false;
        }
    }

    private HostFacts facts(ServerFacts found) throws SshException {
        try {
            var facts = found.facts(owner.clock().instant());
            facts.unit().ifPresent(unit -> reported.accumulateAndGet(unit.epoch(), Math::max));
            return facts;
        } catch (IllegalArgumentException malformed) {
            throw unreadable(found.host(), "unexpected output: " + malformed.getMessage());
        }
    }

    @Override
    public boolean reaches(HostSpec from, HostSpec to, Duration deadline) throws IOException {
        var seconds = Double.toString(Math.clamp(deadline.toMillis() / 2, 100, 1000) / 1000.0);
        return read(
                        from,
                        deadline,
                        "reaches",
                        to.address(),
                        Integer.toString(to.peerPort()),
                        seconds)
                .strip()
                .equals("yes");
    }

    @Override
    public void writeRecord(HostSpec host, MemberRecord memberRecord) throws IOException {
        var found = ServerFacts.parse(host, layout, read(host, READ_MAX, "inspect"));
        var rules = new RecordRules(host.name() + ":" + layout.record(), memberRecord);
        rules.requireVacant(found.record(), facts(found).data() != HostFacts.Data.NONE);
        rules.requireReadable(found.record());
        var written =
                memberRecord.state() == MemberRecord.State.JOINED
                        ? memberRecord.withDevice(found.device().number())
                        : memberRecord;
        change(
                host,
                "write the member record of " + memberRecord.member(),
                "write_record",
                new String(MemberRecordFormat.write(written), StandardCharsets.US_ASCII),
                found.value("record"),
                rules.isPermit() ? "permit" : "update");
    }

    @Override
    public void start(HostSpec host, LaunchSpec wanted) throws IOException, InterruptedException {
        var etcd = installBinary(host, wanted.version(), wanted.binary(), wanted.binarySha256());
        var launch =
                new LaunchSpec(
                        wanted.version(),
                        Path.of(etcd.path()),
                        etcd.digest(),
                        wanted.arguments(),
                        wanted.memberRecord());
        var member = launch.memberRecord().member();
        var call =
                new ArrayList<>(
                        List.of(
                                "start",
                                layout.unitFile(host),
                                GuardScript.resource("ssh/launch.sh"),
                                GuardScript.text(),
                                layout.arguments(host, launch)));
        call.addAll(certificates(member, owner.certificates().apply(member)));
        var result = runFenced(host, call, _ -> {}, CHANGE_MAX);
        var refusal = GuardRefusal.of(result.exitCode());
        if (refusal.isPresent()) {
            throw refusal.get()
                    .toException(
                            launch,
                            layout.guardPaths(host),
                            reason(result).replace(GuardScript.LOG_PREFIX, ""),
                            sudo(host));
        }
        succeeded(host, "start " + member, result);
    }

    @Override
    public void install(HostSpec host, EtcdBinaries binaries)
            throws IOException, InterruptedException {
        var _ =
                installBinary(
                        host,
                        binaries.version(),
                        binaries.etcd(),
                        binaries.digest(EtcdBinary.ETCD).hex());
    }

    @Override
    public Optional<Problem> checkV2Store(HostSpec host, EtcdBinaries binaries)
            throws IOException, InterruptedException {
        var tool =
                installBinary(
                        host,
                        binaries.version(),
                        binaries.verified(EtcdBinary.ETCDUTL),
                        binaries.digest(EtcdBinary.ETCDUTL).hex());
        return read(host, CHANGE_MAX, "check_v2store", tool.path())
                .lines()
                .findFirst()
                .map(Problem::new);
    }

    /// A program on a server.
    private record Installed(String path, String digest) {}

    /// Uploads a program of an etcd release for the host's architecture, unless the host has it.
    ///
    /// @param source the program for this machine, with its digest
    private Installed installBinary(HostSpec host, EtcdVersion version, Path source, String digest)
            throws IOException, InterruptedException {
        var name = String.valueOf(source.getFileName());
        var found = read(host, READ_MAX, "binaries", ServerLayout.binaries(version));
        var platform = Platform.of("linux", found.lines().findFirst().orElse(""));
        if (!platform.equals(Machine.current().platform())) {
            var other =
                    new EtcdReleases(Machine.current(), Clock.systemUTC())
                            .obtain(version, platform, ReleaseProgress.SILENT);
            var binary = EtcdBinary.named(name).orElseThrow();
            source = other.verified(binary);
            digest = other.digest(binary).hex();
        }
        var target = Path.of(ServerLayout.binary(version, digest)).resolveSibling(name).toString();
        if (!found.contains(digest + "  " + target)) {
            upload(
                    host,
                    "install %s %s".formatted(name, version),
                    Upload.of(source, name),
                    "install_binary",
                    target,
                    digest + "  " + name + "\n");
        }
        return new Installed(target, digest);
    }

    @Override
    public void installCertificates(HostSpec host, String member, MemberFiles files)
            throws IOException {
        var call = new ArrayList<>(List.of("install_certificates"));
        call.addAll(certificates(member, files));
        change(host, "install the certificates of " + member, call.toArray(String[]::new));
    }

    private List<String> certificates(String member, MemberFiles files) throws IOException {
        var arguments = new ArrayList<>(List.of(member));
        arguments.addAll(keyPair(files.peer(), layout.certificates().peer()));
        arguments.addAll(keyPair(files.server(), layout.certificates().server()));
        return arguments;
    }

    private static List<String> keyPair(KeyPairDirectory local, KeyPairDirectory remote)
            throws IOException {
        var _ = local.read();
        // Resolved once, so that a concurrent renewal cannot mix two generations.
        var certificate = local.certificateFile().toRealPath();
        var arguments = new ArrayList<>(List.of(remote.directory().toString()));
        for (var file : List.of(local.certificateFile(), local.keyFile(), local.trustedFile())) {
            var name = String.valueOf(file.getFileName());
            arguments.addAll(List.of(name, Files.readString(certificate.resolveSibling(name))));
        }
        return arguments;
    }

    @Override
    public void stop(HostSpec host, Duration timeout) throws IOException {
        change(host, "stop etcd", "stop", Long.toString(timeout.toSeconds()));
    }

    @Override
    public Optional<HostPath> quarantine(HostSpec host, String reason) throws IOException {
        var name = QuarantineName.of(owner.clock().instant(), reason).toString();
        return Optional.of(change(host, "quarantine the data", "quarantine", name))
                .filter(path -> !path.isEmpty())
                .map(HostPath::new);
    }

    @Override
    public void installData(HostSpec host, Path preparedMember) throws IOException {
        // A missing source means that it is staged, or that an earlier call has moved it.
        if (Files.exists(preparedMember)) {
            move(
                    host,
                    Upload.of(preparedMember, "member"),
                    "install restored data",
                    "install_data");
        } else if (inspect(host).data() != HostFacts.Data.PRESENT) {
            change(host, "install restored data", "install_staged");
        }
    }

    @Override
    public RestoreSite inspectForRestore(HostSpec host, EtcdVersion version) throws IOException {
        List<String> lines =
                read(host, READ_MAX, "preflight", ServerLayout.binaries(version)).lines().toList();
        if (lines.size() < 2 || !lines.get(1).matches("\\d{1,18}")) {
            throw unreadable(host, "the output of the script is malformed");
        }
        return new RestoreSite(
                Optional.of(Platform.of("linux", lines.get(0))),
                Long.parseLong(lines.get(1)),
                lines.stream().skip(2).findFirst().map(Text::printable).map(Problem::new));
    }

    @Override
    public void stageData(HostSpec host, Upload preparedMember) throws IOException {
        move(host, preparedMember, "upload restored data", "stage_data");
    }

    private void move(HostSpec host, Upload files, String action, String function)
            throws IOException {

        upload(host, action, files, function, Upload.TRAILING_CHECKSUMS);
        DurableFiles.deleteTree(files.source());
    }

    @Override
    public void discardStaged(HostSpec host) throws IOException {
        change(host, "delete unused restored data", "discard_staged");
    }

    @Override
    public void copyData(HostSpec host, Optional<String> quarantined, Path target)
            throws IOException {
        var archive = target.resolveSibling(target.getFileName() + ".tar.gz");
        try {
            var result =
                    run(
                            host,
                            READ,
                            "-",
                            List.of("copy_data", quarantined.orElse(".") + "/member"),
                            _ -> {},
                            COPY_MAX,
                            Optional.of(archive));
            succeeded(host, "copy the data", result);
            TarExtractor.unpack(archive, target);
        } finally {
            Files.deleteIfExists(archive);
        }
    }

    @Override
    public List<String> log(HostSpec host, int linesMax) throws IOException {
        return HostFacts.logLines(read(host, READ_MAX, "log", Integer.toString(linesMax)));
    }

    /// Does nothing, because journald rotates its own files.
    @Override
    public void rotateLog(HostSpec host) {}

    @Override
    public List<QuarantinedData> listQuarantined(HostSpec host) throws IOException {
        return read(host, READ_MAX, "quarantined")
                .lines()
                .map(line -> line.split(" ", -1))
                .filter(fields -> fields.length == 3 && fields[1].matches("\\d+"))
                .flatMap(fields ->
                        QuarantineName.parse(fields[0]).stream()
                                .map(name ->
                                        new QuarantinedData(
                                                host.dataDir().resolve(fields[0]),
                                                Long.parseLong(fields[1]),
                                                name.when(),
                                                name.reason(),
                                                fields[2].isEmpty()
                                                        ? new RecordReading.Absent()
                                                        : MemberRecordFormat.read(
                                                                Base64.getDecoder()
                                                                        .decode(fields[2])))))
                .sorted(
                        Comparator.comparing(QuarantinedData::when)
                                .thenComparing(QuarantinedData::name))
                .toList();
    }

    @Override
    public void purgeQuarantined(HostSpec host, String name) throws IOException {
        var action = "delete the quarantined data";
        if (QuarantineName.parse(name).isEmpty()) {
            throw refused(
                    host,
                    action,
                    ErrorCode.NOT_FOUND,
                    "%s contains no quarantined data named '%s'".formatted(host.dataDir(), name));
        }
        change(host, action, "purge", name);
    }

    /// Stops reconnecting. A shared connection ends by itself when no process has used it for a
    /// while.
    @Override
    public void close() {
        outages.close();
    }

    private String read(HostSpec host, Duration deadline, String... call) throws IOException {
        outages.requireNone(host, deadline);
        Result result;
        try {
            result = run(host, READ, "-", List.of(call), _ -> {}, deadline);
        } catch (IOException failure) {
            outages.report(
                    host,
                    failure,
                    deadline,
                    () -> run(host, READ, "-", List.of("inspect"), _ -> {}, BACKGROUND_MAX));
            throw failure;
        }
        if (result.exitCode() != 0) {
            throw unreadable(host, reason(result));
        }
        return result.out();
    }

    private String change(HostSpec host, String action, String... call) throws IOException {
        return succeeded(host, action, runFenced(host, List.of(call), _ -> {}, CHANGE_MAX));
    }

    private void upload(HostSpec host, String action, Upload files, String... call)
            throws IOException {
        succeeded(
                host,
                action,
                runFenced(
                        host,
                        List.of(call),
                        files::writeTo,
                        CHANGE_MAX.plus(files.transferTime())));
    }

    /// Runs a change on the host with the fencing token and the lock's epoch. An epoch that a host
    /// had before this lock's first change comes from an earlier copy of the state directory, and
    /// the lock continues above it. A later one means that another copy is in use. The host checks
    /// the claim first, so a replaced manager never inherits an epoch.
    private Result runFenced(
            HostSpec host, List<String> call, SshConnection.Payload payload, Duration deadline)
            throws IOException {
        var stale = ErrorCode.LOCK_LOST + " ";
        inherited.compareAndSet(-1, reported.get());
        var claim = new ClaimScript(owner.claimant(), host);
        while (true) {
            var result =
                    run(
                            host,
                            claim.prefix() + CHANGE,
                            fence.map(lock -> Long.toString(lock.epoch())).orElse("-"),
                            call,
                            payload,
                            deadline);
            claim.requireAdmitted(result.exitCode(), result.out());
            if (result.exitCode() != REFUSED || !result.out().startsWith(stale)) {
                return result;
            }
            if (Long.parseLong(result.out().substring(stale.length()).strip()) > inherited.get()) {
                throw ErrorCode.LOCK_LOST.error(
                        "host %s rejected a change because another manager has taken over cluster \"%s\""
                                .formatted(host.name(), owner.cluster()),
                        "The change was not made.",
                        Subcommand.CLUSTER_STATUS.on(owner.cluster()));
            }
            fence.orElseThrow().raiseAbove(inherited.get());
        }
    }

    private Result run(
            HostSpec host,
            String script,
            String epoch,
            List<String> call,
            SshConnection.Payload payload,
            Duration deadline)
            throws IOException {
        return run(host, script, epoch, call, payload, deadline, Optional.empty());
    }

    private Result run(
            HostSpec host,
            String script,
            String epoch,
            List<String> call,
            SshConnection.Payload payload,
            Duration deadline,
            Optional<Path> outputFile)
            throws IOException {
        var arguments =
                new ArrayList<>(
                        List.of(owner.cluster(), owner.clusterUid(), epoch, host.dataDir().text()));
        arguments.addAll(call);
        try {
            return new SshConnection(
                            host, owner.stateRoot(), Subcommand.HOST_TRUST.on(owner.cluster()))
                    .run(script, arguments, payload, deadline, outputFile);
        } catch (InterruptedException _) {
            // The local host reports an interrupted file operation in the same way.
            Thread.currentThread().interrupt();
            throw new ClosedByInterruptException();
        }
    }

    private String succeeded(HostSpec host, String action, Result result) {
        if (result.exitCode() == 0) {
            return result.out();
        }
        var code =
                result.exitCode() == REFUSED && result.out().contains(" ")
                        ? ErrorCode.valueOf(result.out().split(" ", 2)[0])
                        : ErrorCode.HOST_NOT_WRITABLE;
        throw refused(host, action, code, reason(result));
    }

    private OperatorException refused(HostSpec host, String action, ErrorCode code, String reason) {
        var remedy =
                switch (code.failure()) {
                    case REFUSED ->
                            Subcommand.MEMBER_LIST
                                    .on(owner.cluster())
                                    .comment("shows what is on each host");
                    case NOT_FOUND -> Subcommand.MEMBER_QUARANTINE_LIST.on(owner.cluster());
                    default ->
                            Remedy.shell("%sjournalctl -n 50".formatted(sudo(host)))
                                    .then(Remedy.shell("%sdf -h".formatted(sudo(host))))
                                    .then(Remedy.RETRY);
                };
        return code.error(
                "cannot %s on host %s: %s".formatted(action, host.name(), reason),
                "No data was deleted.",
                remedy);
    }

    private SshException unreadable(HostSpec host, String reason) {
        return failures(host)
                .failure(
                        ErrorCode.HOST_INSPECTION_FAILED,
                        reason,
                        Remedy.shell("%ssystemctl status".formatted(sudo(host))));
    }

    /// Returns the script's own message, or else the first error, because later ones are its
    /// consequences.
    private static String reason(Result result) {
        var text =
                result.exitCode() == REFUSED && result.out().contains(" ")
                        ? result.out().split(" ", 2)[1]
                        : result.err();
        return Text.printable(
                text.strip().lines().findFirst().orElse("exit code " + result.exitCode()));
    }

    /// Returns the prefix with which an operator runs a command on the host.
    private String sudo(HostSpec host) {
        return failures(host).login() + " sudo ";
    }

    private SshFailures failures(HostSpec host) {
        return new SshConnection(host, owner.stateRoot()).failures();
    }

    private static String script(String name) {
        var text =
                GuardScript.resource("ssh/common.sh")
                        + GuardScript.resource("ssh/" + name)
                        + "\"$@\"\n";
        return HostScript.of(HostScript.compact(text));
    }
}
