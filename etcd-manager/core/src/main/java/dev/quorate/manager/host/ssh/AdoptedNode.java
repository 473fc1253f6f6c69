package dev.quorate.manager.host.ssh;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.ShellText;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.certs.MemberFiles;
import dev.quorate.manager.claim.host.ClaimScript;
import dev.quorate.manager.claim.model.ClaimRecord;
import dev.quorate.manager.claim.model.Claimant;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.claim.model.ObservedToken;
import dev.quorate.manager.host.GuardScript;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.HostScript;
import dev.quorate.manager.host.Upload;
import dev.quorate.manager.host.WalReader;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;

import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/// Reads and changes etcd's data on a node of an adopted cluster, by running the functions of
/// `node.sh` and of the installation's script. Every call can be repeated.
///
/// @param unit the systemd unit that runs etcd; empty on a kubeadm node
public record AdoptedNode(
        HostSpec host, SshHost.Owner manager, Optional<String> unit, Layout layout) {
    private static final String TOKEN_LINKS = "/var/lib/quorate-etcd/claim.";
    private static final String PROPERTIES =
            HostScript.compact(GuardScript.resource("ssh/properties.sh"));
    private static final Duration CALL_MAX = Duration.ofMinutes(5);
    private static final Duration COPY_MAX = Duration.ofHours(2);

    /// The locations of etcd's files on the node.
    ///
    /// @param wal the log directory; empty if it is in its usual place
    /// @param owner `USER:GROUP`; empty for the owner of the data directory
    public record Layout(String data, String wal, String owner) {}

    /// Opens a node whose layout is not known yet.
    public AdoptedNode(HostSpec host, SshHost.Owner manager, Optional<String> unit) {
        this(host, manager, unit, new Layout("", "", ""));
    }

    /// Opens a kubeadm node that no manager has adopted. No claim is recorded there, and a node
    /// that a manager has claimed refuses all changes.
    public static AdoptedNode unadopted(
            HostSpec host, Path stateRoot, String cluster, InstantSource clock) {
        var claimant =
                new Claimant() {
                    @Override
                    public ClaimRecord current() {
                        return ClaimRecord.NONE;
                    }

                    @Override
                    public void require(ObservedToken recorded) {
                        throw ErrorCode.HOST_OCCUPIED.error(
                                "node %s still has the claim of a Quorate manager"
                                        .formatted(host.name()),
                                on(host, "rm " + TOKEN_LINKS + "kubeadm").then(Remedy.RETRY));
                    }
                };
        Function<String, MemberFiles> noCertificates =
                _ -> {
                    throw new IllegalStateException(
                            "Quorate issues no certificates for a kubeadm node");
                };
        return new AdoptedNode(
                host,
                new SshHost.Owner(stateRoot, cluster, "", noCertificates, claimant, clock),
                Optional.empty());
    }

    public AdoptedNode with(Layout found) {
        return new AdoptedNode(host, manager, unit, found);
    }

    /// Returns a command for the operator to run as root on a node.
    public static Remedy on(HostSpec host, String command) {
        return Remedy.shell("sudo " + command).comment("on node " + host.name());
    }

    /// Decodes text that a script has printed in Base64.
    public static String decoded(String base64) {
        return new String(Base64.getDecoder().decode(base64), UTF_8);
    }

    /// The state of etcd on the node, and the copies of its data.
    ///
    /// @param etcdEnabled whether the kubelet or systemd is meant to run etcd
    /// @param running whether anything runs or could start that must be stopped for a swap
    public record Facts(boolean etcdEnabled, boolean running, List<Directory> directories) {}

    /// A directory that contains `member`.
    ///
    /// @param name `.` for the data directory itself, or else a directory in it
    /// @param mark the incarnation that the data was restored as, or `-`
    /// @param progress `started`, `finished` or `-`
    public record Directory(String name, Incarnation mark, String progress) {}

    /// @param etcd identifies etcd to the installation's script
    public Facts facts(String etcd) throws IOException, InterruptedException {
        var lines = inspect("facts", etcd).lines().toList();
        return new Facts(
                lines.contains("enabled"),
                lines.contains("running"),
                lines.stream()
                        .map(line -> line.split(" ", -1))
                        .filter(fields -> fields.length == 3)
                        .map(fields ->
                                new Directory(fields[0], new Incarnation(fields[1]), fields[2]))
                        .toList());
    }

    /// Returns the path of the link that records the fencing token. It is named after the etcd and
    /// not after the cluster, so that separately adopted managers see each other.
    private String tokenLink() {
        return TOKEN_LINKS
                + unit.map(name -> name.replaceFirst("\\.service$", "")).orElse("kubeadm");
    }

    /// Returns the fencing token of the manager that has claimed the node.
    public Optional<FencingToken> token() throws IOException, InterruptedException {
        return FencingToken.parse(
                run(
                        "read the claim",
                        List.of("recorded_token"),
                        _ -> {},
                        ClaimScript.CLAIM_MAX,
                        Optional.empty()));
    }

    /// Records the manager's fencing token, and changes nothing else.
    public void claim() throws IOException, InterruptedException {
        run(
                "record this manager",
                List.of("true"),
                _ -> {},
                ClaimScript.CLAIM_MAX,
                Optional.empty());
    }

    public String read(String file) throws IOException, InterruptedException {
        return call("read " + file, "read_file", file);
    }

    /// Returns the ID of the member that wrote the data, unless its WAL is missing or damaged.
    public Optional<MemberId> memberId() throws IOException, InterruptedException {
        return writer().map(HostFacts.Writer::member);
    }

    /// Returns the member and cluster IDs in the node's data, if it is readable.
    public Optional<HostFacts.Writer> writer() throws IOException, InterruptedException {
        return WalReader.writer(Base64.getDecoder().decode(inspect("wal_head")));
    }

    /// Returns whether the database has Kubernetes objects, or empty if there is no database.
    public Optional<Boolean> hasKubernetesData() throws IOException, InterruptedException {
        return Optional.of(inspect("contents"))
                .filter(word -> !word.isEmpty())
                .map("kubernetes"::equals);
    }

    /// Returns whether an etcd is running on the data.
    public boolean inUse() throws IOException, InterruptedException {
        return !inspect("in_use").isEmpty();
    }

    /// Returns the room for restored data, including that of data which is already staged.
    public long stagingBytes() throws IOException, InterruptedException {
        return Long.parseLong(check(List.of("staging_bytes")));
    }

    /// Refuses if the data could not be replaced, or etcd could not be stopped and started.
    ///
    /// @param files the files that etcd needs to start
    public void preflight(String etcd, List<String> files)
            throws IOException, InterruptedException {
        var _ = check(Stream.concat(Stream.of("preflight", etcd), files.stream()).toList());
    }

    private String check(List<String> call) throws IOException, InterruptedException {
        try {
            return call("restore", call.toArray(String[]::new));
        } catch (OperatorException failed) {
            if (failed.code() != ErrorCode.HOST_COMMAND_FAILED) {
                throw failed;
            }
            throw failed.withRemedy(
                    Remedy.check("correct this on node " + host.name()).then(Remedy.RETRY));
        }
    }

    /// Uploads and verifies a `member` directory, in place of any that was staged before.
    public void stage(Incarnation incarnation, Upload files)
            throws IOException, InterruptedException {
        run(
                "upload the restored data",
                List.of("stage", incarnation.text(), Upload.TRAILING_CHECKSUMS),
                files::writeTo,
                CALL_MAX.plus(files.transferTime()),
                Optional.empty());
    }

    public void discardStaged() throws IOException, InterruptedException {
        call("delete unused restored data", "discard");
    }

    /// Quarantines the member's data and puts the staged data in its place.
    ///
    /// @param old the incarnation of the member's data, which names the quarantine directory
    public void swap(String etcd, Incarnation incarnation, Incarnation old)
            throws IOException, InterruptedException {
        call("install the restored data", "swap", etcd, incarnation.text(), old.text());
    }

    /// Marks the member's data as that of a finished restore.
    public void finish() throws IOException, InterruptedException {
        call("finish the restore", "progress", "finished");
    }

    /// Downloads a `member` directory with its log.
    ///
    /// @param quarantine empty for the data that is in place
    public void copyData(Optional<String> quarantine, Path target)
            throws IOException, InterruptedException {
        var archive = target.resolveSibling(target.getFileName() + ".tar.gz");
        try {
            var call = List.of("copy_data", quarantine.orElse("."));
            run("copy the data", call, _ -> {}, COPY_MAX, Optional.of(archive));
            TarExtractor.unpack(archive, target);
        } finally {
            Files.deleteIfExists(archive);
        }
    }

    private String inspect(String... call) throws IOException, InterruptedException {
        return call("inspect " + layout.data(), call);
    }

    /// Runs a function, and returns its output.
    ///
    /// @param action completes "cannot" in an error
    /// @throws OperatorException with `HOST_UNREACHABLE` if the node is silent
    public String call(String action, String... call) throws IOException, InterruptedException {
        return run(action, List.of(call), _ -> {}, CALL_MAX, Optional.empty());
    }

    /// Runs a function that reads its standard input.
    public void send(String action, List<String> call, byte[] input)
            throws IOException, InterruptedException {
        run(action, call, in -> in.write(input), CALL_MAX, Optional.empty());
    }

    private String run(
            String action,
            List<String> call,
            SshConnection.Payload payload,
            Duration deadline,
            Optional<Path> output)
            throws IOException, InterruptedException {
        var claim = new ClaimScript(manager.claimant(), host);
        String script = unit.isPresent() ? "systemd.sh" : "kubeadm.sh";
        String text =
                "token_link=%s\n".formatted(ShellText.quoted(tokenLink()))
                        + claim.prefix()
                        + PROPERTIES
                        + GuardScript.resource("ssh/node.sh")
                        + GuardScript.resource("ssh/" + script)
                        + GuardScript.resource("ssh/member.sh")
                        + "\"$@\"\n";
        var arguments = new ArrayList<>(List.of(layout.data(), layout.wal(), layout.owner()));
        arguments.addAll(call);
        try {
            var result =
                    new SshConnection(
                                    host,
                                    manager.stateRoot(),
                                    Subcommand.HOST_TRUST.on(manager.cluster()))
                            .run(HostScript.of(text), arguments, payload, deadline, output);
            claim.requireAdmitted(result.exitCode(), result.out());
            if (result.exitCode() != 0) {
                var reason = result.err().strip().lines().reduce((_, last) -> last);
                throw failed(
                        ErrorCode.HOST_COMMAND_FAILED,
                        action,
                        reason.orElse("exit code " + result.exitCode()));
            }
            return result.out().strip();
        } catch (SshException denied) {
            throw denied.error();
        } catch (ConnectException silent) {
            throw failed(ErrorCode.HOST_UNREACHABLE, action, String.valueOf(silent.getMessage()));
        }
    }

    private OperatorException failed(ErrorCode code, String action, String reason) {
        return code.error(
                "cannot %s on node %s: %s".formatted(action, host.name(), Text.printable(reason)),
                Subcommand.DOCTOR.on(manager.cluster()));
    }
}
