package dev.quorate.tests.support;

import static org.awaitility.Awaitility.await;

import dev.quorate.certs.AlternativeName;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.KeyPairDirectory;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.manager.etcd.grpc.GrpcEtcd;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// A cluster of real etcd processes with TLS on the loopback address, for tests that do not use
/// `cluster create`. Closing it kills the processes.
public final class EtcdProcesses implements AutoCloseable {
    private static final Duration READY_DEADLINE = Duration.ofSeconds(60);
    private static final Duration PROBE_DEADLINE = Duration.ofSeconds(2);
    private static final Duration VALIDITY = Duration.ofDays(1);

    private final EtcdTestBinaries programs;
    private final Path directory;
    private final ClusterPki pki;
    private final List<String> extraFlags;
    private final String token = UUID.randomUUID().toString();
    private final List<EtcdProcess> members = new CopyOnWriteArrayList<>();
    private final Thread atExit = new Thread(this::killAll);

    private EtcdProcesses(
            EtcdTestBinaries programs, Path directory, ClusterPki pki, List<String> extraFlags) {
        this.programs = programs;
        this.directory = directory;
        this.pki = pki;
        this.extraFlags = extraFlags;
    }

    /// Starts `count` voters named m1, m2, ... and waits until each serves linearizable reads.
    ///
    /// @param directory an empty directory, which the caller deletes
    /// @param extraFlags flags for every member
    public static EtcdProcesses start(
            EtcdTestBinaries programs, Path directory, int count, String... extraFlags)
            throws IOException {
        var validity = new ClusterPki.Validity(VALIDITY, VALIDITY);
        var pki = ClusterPki.create(directory.resolve("pki"), "test", validity, Instant.now());
        var cluster = new EtcdProcesses(programs, directory, pki, List.of(extraFlags));
        Runtime.getRuntime().addShutdownHook(cluster.atExit);
        try {
            for (var number : IntStream.rangeClosed(1, count).toArray()) {
                cluster.prepare("m" + number);
            }
            for (var member : cluster.members) {
                member.start(cluster.clusterFlags("new"));
            }
            cluster.awaitReady();
            return cluster;
        } catch (IOException | RuntimeException | Error e) {
            cluster.close();
            throw e;
        }
    }

    public EtcdTestBinaries programs() {
        return programs;
    }

    public List<EtcdProcess> members() {
        return List.copyOf(members);
    }

    /// Returns the member named mN.
    public EtcdProcess member(int number) {
        return members.get(number - 1);
    }

    /// Returns the client credentials that Quorate would use for this cluster.
    public ClientCredentials tls() {
        return tls(pki.client(ClusterPki.OWN_CLIENT));
    }

    public static ClientCredentials tls(KeyPairDirectory pair) {
        return ClientCredentials.mutualTls(
                pair.trustedFile(), pair.certificateFile(), pair.keyFile());
    }

    /// Allocates ports and certificates for another member, without adding or starting it.
    public EtcdProcess prepare(String name) throws IOException {
        var names =
                List.of(
                        new AlternativeName.Ip(InetAddress.getLoopbackAddress()),
                        new AlternativeName.Dns("localhost"));
        var files = pki.issueMember(name, List.copyOf(names), VALIDITY, Instant.now());
        var member = new EtcdProcess(name, programs.etcd(), directory, files.etcdFlags());
        members.add(member);
        return member;
    }

    /// Starts a prepared member that has been added to the cluster.
    public void join(EtcdProcess member) throws IOException {
        member.start(clusterFlags("existing"));
    }

    /// Kills a member and stops tracking it.
    public void forget(EtcdProcess member) {
        member.kill();
        members.remove(member);
    }

    /// Waits until every running member serves linearizable reads.
    public void awaitReady() {
        try (var etcd = new GrpcEtcd(tls())) {
            for (var member : members) {
                if (member.isRunning()) {
                    await("%s to serve; its log is %s".formatted(member.name(), member.log()))
                            .atMost(READY_DEADLINE)
                            .pollInSameThread()
                            .pollInterval(Duration.ofMillis(50))
                            .until(() -> isReady(etcd, member));
                }
            }
        }
    }

    private static boolean isReady(Etcd etcd, EtcdProcess member) throws InterruptedException {
        if (!member.isRunning()) {
            throw new IllegalStateException(
                    "%s exited; its log is %s".formatted(member.name(), member.log()));
        }
        return etcd.probe(member.endpoint(), PROBE_DEADLINE).linearizable();
    }

    /// Returns the member that reports itself as the leader.
    public EtcdProcess leader() throws InterruptedException {
        try (var etcd = new GrpcEtcd(tls())) {
            for (var member : members) {
                var status = etcd.probe(member.endpoint(), PROBE_DEADLINE).status();
                if (status.isPresent()
                        && status.get().leader().equals(Optional.of(status.get().member()))) {
                    return member;
                }
            }
            throw new IllegalStateException("there is no leader");
        }
    }

    /// Runs etcdctl against one member and returns its output.
    ///
    /// @throws IllegalStateException if etcdctl fails
    public String etcdctl(EtcdProcess member, String... arguments)
            throws IOException, InterruptedException {
        return new Etcdctl(programs, tls()).run(member.endpoint(), "", arguments);
    }

    /// Runs etcdctl with the given standard input.
    public String etcdctlWithInput(EtcdProcess member, String input, String... arguments)
            throws IOException, InterruptedException {
        return new Etcdctl(programs, tls()).run(member.endpoint(), input, arguments);
    }

    private List<String> clusterFlags(String state) {
        var initial =
                members.stream()
                        .map(member -> member.name() + "=" + member.peerUrl())
                        .collect(Collectors.joining(","));
        var flags = new ArrayList<>(extraFlags);
        flags.add("--initial-cluster=" + initial);
        flags.add("--initial-cluster-state=" + state);
        flags.add("--initial-cluster-token=" + token);
        return flags;
    }

    private void killAll() {
        members.forEach(EtcdProcess::kill);
    }

    @Override
    public void close() {
        killAll();
        try {
            Runtime.getRuntime().removeShutdownHook(atExit);
        } catch (IllegalStateException e) {
            // The JVM is already shutting down.
            killAll();
        }
    }
}
