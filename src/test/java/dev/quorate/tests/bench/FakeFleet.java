package dev.quorate.tests.bench;

import dev.quorate.certs.AlternativeName;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ClusterSpec.BackupSettings;
import dev.quorate.manager.spec.ClusterSpec.ObjectiveSettings;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.PortPair;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.directory.ManagerState;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/// Runs many fake three-member clusters in one process. Each has its state directory entry, a TLS
/// endpoint per member, and idle processes that look like etcd.
///
/// `StandInFleet HOME CLUSTERS FIRST-PORT FROZEN` prints a line when ready and serves until
/// standard input is closed. In the first FROZEN clusters, one member never responds.
final class FakeFleet {
    private static final int MEMBERS = 3;
    private static final Duration CERTIFICATES_LIVE = Duration.ofDays(30);
    private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");
    private static final int START_TICKS = 19;

    private final ManagerState stateRoot;
    private final List<AutoCloseable> servers = new ArrayList<>();
    private int nextPort;

    private FakeFleet(ManagerState stateRoot, int firstPort) {
        this.stateRoot = stateRoot;
        this.nextPort = firstPort;
    }

    public static void main(String[] arguments) throws Exception {
        var fleet =
                new FakeFleet(
                        ManagerState.open(Path.of(arguments[0])), Integer.parseInt(arguments[2]));
        for (int i = 0; i < Integer.parseInt(arguments[1]); i++) {
            fleet.createCluster("fleet-%03d".formatted(i), i < Integer.parseInt(arguments[3]));
        }
        System.out.println("ready");
        System.in.transferTo(OutputStream.nullOutputStream());
        for (var server : fleet.servers) {
            server.close();
        }
    }

    private List<PortPair> ports(int count) {
        return IntStream.range(0, count)
                .mapToObj(_ -> new PortPair(nextPort++, nextPort++))
                .toList();
    }

    private void createCluster(String name, boolean frozen) throws IOException {
        var spec =
                withoutBackups(
                        new LocalClusterSpec((count, _) -> ports(count), Set.of())
                                .create(
                                        name,
                                        MEMBERS,
                                        EtcdVersion.DEFAULT,
                                        stateRoot.root().resolve("data").resolve(name)));
        var clusters =
                new ClusterRegistry(
                        stateRoot,
                        ClusterConnector.system(InstantSource.system()),
                        new SecureRandom());
        try (var cluster = clusters.prepare(spec, "", Optional.empty())) {
            cluster.state().write(cluster.record().in(State.ACTIVE));
            for (int i = 0; i < MEMBERS; i++) {
                member(cluster, spec, i, frozen && i == MEMBERS - 1);
            }
        }
    }

    /// Disables backups, which would fail against fake members and be retried forever.
    private static ManagedSpec withoutBackups(ManagedSpec spec) {
        return new ManagedSpec(
                spec.name(),
                spec.version(),
                spec.members(),
                spec.hosts(),
                spec.etcd(),
                spec.tls(),
                List.of(),
                spec.replacement(),
                new ClusterSpec.Policies(
                        new BackupSettings(
                                Optional.empty(),
                                Optional.empty(),
                                List.of(),
                                false,
                                List.of(),
                                Optional.empty(),
                                Optional.empty(),
                                spec.backup().retention(),
                                Optional.empty()),
                        ObjectiveSettings.NONE,
                        Optional.empty(),
                        Optional.empty()));
    }

    private void member(ManagedCluster cluster, ManagedSpec spec, int index, boolean frozen)
            throws IOException {
        var host = spec.hosts().get(index);
        var name = FleetMember.name(spec, index);
        var files =
                cluster.pki()
                        .issueMember(
                                name,
                                List.of(AlternativeName.parse(host.address())),
                                CERTIFICATES_LIVE,
                                Instant.now());
        servers.add(FleetMember.at(spec, index, files, frozen));
        var wal = Files.createDirectories(host.localDataDir().resolve("member").resolve("wal"));
        Files.createFile(wal.resolve("0000000000000000-0000000000000000.wal"));
        cluster.hosts().writeRecord(host, memberRecord(cluster, spec, index));
        startFakeProcess(host);
    }

    private MemberRecord memberRecord(Cluster cluster, ManagedSpec spec, int index)
            throws IOException {
        return new MemberRecord(
                stateRoot.managerUid(),
                spec.name(),
                cluster.record().uid(),
                cluster.record().incarnation(),
                FleetMember.name(spec, index),
                Optional.of(new MemberId(FleetMember.id(index))),
                Optional.of(FleetMember.clusterId(spec)),
                MemberRecord.State.JOINED,
                Instant.now());
    }

    /// Starts a shell named etcd that exits with this process.
    private static void startFakeProcess(HostSpec host) throws IOException {
        var process =
                new ProcessBuilder(
                                "bash",
                                "-c",
                                "exec -a etcd sh -c 'read forever' - \"$@\"",
                                "-",
                                "--data-dir=" + host.localDataDir())
                        .start();
        var stat = Files.readString(Path.of("/proc/%d/stat".formatted(process.pid())));
        var ticks = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1)[START_TICKS];
        var file = Objects.requireNonNull(host.localDataDir().getFileName()) + ".pid";
        Files.writeString(
                host.localDataDir().resolveSibling(file),
                "%d\n%s\n%s".formatted(process.pid(), ticks, Files.readString(BOOT_ID)));
    }
}
