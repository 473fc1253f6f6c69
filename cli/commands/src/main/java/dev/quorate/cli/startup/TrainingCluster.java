package dev.quorate.cli.startup;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.backup.snapshot.bolt.DatabaseWriter;
import dev.quorate.certs.AlternativeName;
import dev.quorate.certs.ClusterPki;
import dev.quorate.cli.Main;
import dev.quorate.cli.command.Environment;
import dev.quorate.io.ChildProcesses;
import dev.quorate.io.DurableFiles;
import dev.quorate.io.Sha256;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.etcd.grpc.FakeEtcdServer;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ClusterRecord.State;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.io.Reader;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// A fake cluster for [StartupTraining]: a spec, certificates, and fake etcd servers. It runs in
/// its own process, which keeps server and bootstrap classes out of the startup cache.
public final class TrainingCluster implements AutoCloseable {
    public static final String NAME = "training";

    private static final int MEMBERS = 3;
    private static final Duration CERTIFICATE_VALIDITY = Duration.ofDays(1);

    /// Below the ports of local members, which the user may be creating at the same time.
    private static final String FIRST_PORT = "23700";

    private final List<FakeEtcdServer> members = new ArrayList<>();
    private final List<Process> processes = new ArrayList<>();

    private TrainingCluster() {}

    /// Creates the cluster in the given state directory, prints a line when it is ready, and serves
    /// until standard input closes.
    @SuppressWarnings("SystemOut") // signals readiness to the parent process
    static void main(String[] arguments) throws IOException {
        Main.useSimpleLogger();
        // The user's commands run at the same time, and discovery would find processes named etcd.
        try (var _ = serve(environment(Path.of(arguments[0])), MEMBERS, false)) {
            System.out.println("ready");
            System.in.transferTo(OutputStream.nullOutputStream());
        }
    }

    /// Returns an environment that sets only the state directory and the ports.
    static Environment environment(Path stateRoot) {
        return new Environment(
                Map.of("QUORATE_HOME", stateRoot.toString(), "QUORATE_FIRST_PORT", FIRST_PORT),
                false,
                new BufferedReader(Reader.nullReader()),
                InstantSource.system());
    }

    /// Creates the cluster and starts its fake members.
    ///
    /// @param count the number of members: 1, 3, 5 or 7
    public static TrainingCluster serve(Environment environment, int count) throws IOException {
        return serve(environment, count, true);
    }

    private static TrainingCluster serve(Environment environment, int count, boolean withProcesses)
            throws IOException {
        var stateRoot = environment.services().clusters().stateRoot();
        var spec =
                new LocalClusterSpec(environment.services().freePorts(), Set.of())
                        .create(NAME, count, EtcdVersion.DEFAULT, stateRoot.resolve("data"));
        byte[] snapshot = emptySnapshot();
        var fake = new TrainingCluster();
        try (var cluster =
                environment.services().clusters().registry().prepare(spec, "", Optional.empty())) {
            cluster.state().write(cluster.record().in(State.ACTIVE));
            var hosts = spec.hosts();
            for (var index = 0; index < hosts.size(); index++) {
                var host = hosts.get(index);
                var names = List.of(AlternativeName.parse(host.address()));
                var now = environment.clock().instant();
                var files =
                        cluster.pki().issueMember(host.name(), names, CERTIFICATE_VALIDITY, now);
                cluster.hosts().writeRecord(host, joined(cluster, host.name(), now));
                fake.members.add(FakeEtcdServer.at(hosts, index, files, snapshot));
                if (withProcesses) {
                    fake.processes.add(startFakeProcess(stateRoot, host));
                }
            }
            cluster.state().writeAppliedIndexes(Map.of(new MemberId(1), 1L));
        } catch (Throwable failed) {
            fake.close();
            throw failed;
        }
        return fake;
    }

    /// Starts a shell named `etcd` that looks like the member's process. It reads from this
    /// process, so it exits when this process does.
    private static Process startFakeProcess(Path stateRoot, HostSpec host) throws IOException {
        var etcd = stateRoot.resolve("etcd");
        if (!Files.exists(etcd)) {
            Files.createSymbolicLink(etcd, Path.of("/bin/sh"));
        }
        return ChildProcesses.start(
                new ProcessBuilder(
                        etcd.toString(),
                        "-c",
                        "read -r _",
                        "sh",
                        "--data-dir=" + host.localDataDir()));
    }

    @Override
    public void close() {
        members.forEach(FakeEtcdServer::close);
        processes.forEach(Process::destroy);
    }

    private static MemberRecord joined(ManagedCluster cluster, String member, Instant now)
            throws IOException {
        var owner = cluster.owner();
        return new MemberRecord(
                owner.managerUid(),
                cluster.name(),
                owner.clusterUid(),
                cluster.record().incarnation(),
                member,
                Optional.empty(),
                Optional.empty(),
                MemberRecord.State.JOINED,
                now);
    }

    private static byte[] emptySnapshot() throws IOException {
        Path directory = Files.createTempDirectory("quorate-training");
        try {
            Path file = directory.resolve("db");
            DatabaseWriter.writeEmpty(file);
            byte[] database = Files.readAllBytes(file);
            byte[] checksum = Sha256.newDigest().digest(database);
            return ByteBuffer.allocate(database.length + checksum.length)
                    .put(database)
                    .put(checksum)
                    .array();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        } finally {
            DurableFiles.deleteTree(directory);
        }
    }

    /// Writes a spec that adopts these members under another name.
    static Path writeAdoptedSpec(Path stateRoot, String name) throws IOException {
        try (ManagedCluster cluster =
                environment(stateRoot).services().clusters().openManaged(NAME)) {
            var client = cluster.pki().client(ClusterPki.OWN_CLIENT);
            List<String> endpoints =
                    cluster.spec().hosts().stream()
                            .map(host -> "'%s'".formatted(host.clientUrl()))
                            .toList();
            Path store = DurableFiles.directory(stateRoot.resolve("backups"));
            String spec =
                    """
                    apiVersion: quorate.dev/v1
                    kind: EtcdCluster
                    metadata: {name: %s}
                    spec:
                      external:
                        endpoints: %s
                        tls: {caFile: '%s', certFile: '%s', keyFile: '%s'}
                      backup: {store: 'file://%s'}
                    """
                            .formatted(
                                    name,
                                    endpoints,
                                    client.trustedFile(),
                                    client.certificateFile(),
                                    client.keyFile(),
                                    store);
            Path file = stateRoot.resolve(name + ".yaml");
            DurableFiles.replace(file, spec.getBytes(UTF_8));
            return file;
        }
    }
}
