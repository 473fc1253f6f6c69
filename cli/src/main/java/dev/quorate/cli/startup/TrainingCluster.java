package dev.quorate.cli.startup;

import dev.quorate.certs.AlternativeName;
import dev.quorate.cli.Main;
import dev.quorate.cli.command.Environment;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.grpc.FakeEtcdServer;
import dev.quorate.manager.host.IdentityRecord;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.local.FreePorts;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ClusterRecord.State;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.io.Reader;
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

/// The cluster that [StartupTraining] looks at: certificates, a specification, and stand-ins that
/// answer at its addresses. It is a process of its own, so that nothing of what serves and founds
/// gets into the start-up cache of what asks.
public final class TrainingCluster implements AutoCloseable {
    public static final String NAME = "training";

    private static final int MEMBERS = 3;
    private static final Duration CERTIFICATES_LIVE = Duration.ofDays(1);

    private final List<FakeEtcdServer> members = new ArrayList<>();
    private final List<Process> processes = new ArrayList<>();

    private TrainingCluster() {}

    /// Founds the cluster in a home, prints a line once all stand-ins answer, and serves until its
    /// input ends.
    @SuppressWarnings("SystemOut") // how the other process learns that it may begin
    static void main(String[] arguments) throws IOException {
        Main.logSimply();
        try (var _ = serve(environment(Path.of(arguments[0])), MEMBERS)) {
            System.out.println("ready");
            System.in.transferTo(OutputStream.nullOutputStream());
        }
    }

    /// An environment with that home and nothing else.
    static Environment environment(Path home) {
        return new Environment(
                Map.of("QUORATE_HOME", home.toString()),
                false,
                new BufferedReader(Reader.nullReader()),
                InstantSource.system());
    }

    /// @param count of members: 1, 3, 5 or 7
    public static TrainingCluster serve(Environment environment, int count) throws IOException {
        var home = environment.app().stateRoot();
        var spec =
                new LocalClusterSpec(FreePorts.of(home), Set.of())
                        .create(NAME, count, EtcdVersion.DEFAULT, home.resolve("data"));
        var standIns = new TrainingCluster();
        try (var cluster = environment.app().clusters().prepare(spec, "", Optional.empty())) {
            cluster.state().write(cluster.record().in(State.ACTIVE));
            var hosts = spec.hosts();
            for (var place = 0; place < hosts.size(); place++) {
                var host = hosts.get(place);
                var names = List.of(AlternativeName.parse(host.address()));
                var now = environment.clock().instant();
                var files = cluster.pki().issueMember(host.name(), names, CERTIFICATES_LIVE, now);
                cluster.hosts().writeRecord(host, joined(cluster, host.name(), now));
                standIns.members.add(FakeEtcdServer.at(hosts, place, files));
                standIns.processes.add(pretend(home, host));
            }
            cluster.state().writeAppliedIndexes(Map.of(new MemberId(1), 1L));
        } catch (Throwable failed) {
            standIns.close();
            throw failed;
        }
        return standIns;
    }

    /// A process that looks like the member's: a shell by the name of etcd, which ends with this
    /// process, since it reads from it.
    private static Process pretend(Path home, HostSpec host) throws IOException {
        var etcd = home.resolve("etcd");
        if (!Files.exists(etcd)) {
            Files.createSymbolicLink(etcd, Path.of("/bin/sh"));
        }
        return new ProcessBuilder(
                        etcd.toString(), "-c", "read -r _", "sh", "--data-dir=" + host.dataDir())
                .start();
    }

    @Override
    public void close() {
        members.forEach(FakeEtcdServer::close);
        processes.forEach(Process::destroy);
    }

    private static IdentityRecord joined(Cluster cluster, String member, Instant now)
            throws IOException {
        var owner = cluster.owner();
        return new IdentityRecord(
                owner.managerUid(),
                cluster.name(),
                owner.clusterUid(),
                cluster.record().incarnation(),
                member,
                Optional.empty(),
                Optional.empty(),
                IdentityRecord.State.JOINED,
                now);
    }
}
