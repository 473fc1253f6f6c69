package dev.quorate.manager.simulation;

import dev.quorate.manager.host.Host.LaunchSpec;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.spec.value.ClusterVersion;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiPredicate;

/// Models the members' etcd versions and the cluster version
/// (`server/etcdserver/version/monitor.go`).
final class ModelVersions {
    private final World world;
    private final Map<Machine, EtcdVersion> running = new HashMap<>();
    private BiPredicate<Machine, LaunchSpec> broken = (_, _) -> false;
    private int cluster;
    private Optional<Integer> downgrade = Optional.empty();

    ModelVersions(World world) {
        this.world = world;
        this.cluster = world.version().minor();
    }

    EtcdVersion of(Machine machine) {
        return running.getOrDefault(machine, world.version());
    }

    /// Records a start by the owner of an adopted cluster.
    void runs(Machine machine, EtcdVersion version) {
        running.put(machine, version);
    }

    String storageVersion(Machine machine) {
        return of(machine).minor() < 6 ? "" : "3.%d.0".formatted(cluster);
    }

    int minor() {
        return cluster;
    }

    ClusterVersion cluster() {
        return new ClusterVersion(cluster, cluster, downgrade.isPresent());
    }

    /// Makes the matching starts fail, as with a defective binary or an invalid flag.
    void breakStarts(BiPredicate<Machine, LaunchSpec> which) {
        broken = which;
    }

    /// Records a start, and returns whether etcd accepts its settings.
    boolean start(Machine machine, LaunchSpec launch) {
        var minor = launch.version().minor();
        // A restored member has no cluster version yet.
        if (machine.record()
                .filter(record -> record.state() == MemberRecord.State.PLACED)
                .isPresent()) {
            cluster = minor;
        }
        if (minor < cluster || minor > cluster + 1) {
            throw new Violation(
                    "version-compatible",
                    "etcd %s is started on %s, but the cluster version is 3.%d"
                            .formatted(launch.version(), machine.name(), cluster));
        }
        running.put(machine, launch.version());
        return !broken.test(machine, launch);
    }

    /// Enables or cancels a downgrade, and returns whether etcd accepts that.
    boolean setDowngrade(Optional<EtcdVersion> target) {
        var minor = target.map(EtcdVersion::minor);
        var valid =
                minor.isEmpty()
                        ? downgrade.isPresent()
                        : downgrade.isEmpty() && minor.get() == cluster - 1;
        if (valid) {
            downgrade = minor;
        }
        return valid;
    }

    /// Runs the leader's periodic check, which needs a response from every member.
    void monitor() {
        var members = world.raft().members();
        if (running.isEmpty() && downgrade.isEmpty()) {
            return;
        }
        var minors =
                members.stream()
                        .filter(Member::responds)
                        .filter(member -> world.config().peer(member.id()).isPresent())
                        .mapToInt(member -> of(member.machine()).minor())
                        .summaryStatistics();
        if (minors.getCount() < world.config().peers().size()
                || members.stream().noneMatch(Member::leads)) {
            return;
        }
        cluster = downgrade.orElse(Math.max(cluster, minors.getMin()));
        downgrade = downgrade.filter(target -> minors.getMax() > target);
    }
}
