package dev.quorate.manager.plan.model;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.util.ArrayList;
import java.util.Optional;

/// Knows which version changes etcd supports in one rolling restart, according to its upgrade
/// guides.
public final class UpgradePath {
    private UpgradePath() {}

    /// Refuses a change that needs several upgrades, and lists them.
    public static Optional<Refuse> check(ManagedSpec spec, EtcdVersion from, EtcdVersion to) {
        var problem = "cannot change etcd from %s to %s: ".formatted(from, to);
        if (from.newerLineThan(to) && !to.acceptsOnlineDowngrade()) {
            return Optional.of(
                    new Refuse(
                            ErrorCode.UPGRADE_UNSUPPORTED,
                            problem + "etcd has no online downgrade to " + to.line(),
                            Subcommand.BACKUP_LIST
                                    .on(spec.name())
                                    .comment("then restore a backup from before the upgrade")));
        }
        Optional<EtcdVersion> floor = from.floorForUpgradeTo(to);
        var chain = new ArrayList<EtcdVersion>();
        floor.ifPresent(_ -> chain.add(from.pinnedPatch()));
        chain.addAll(from.linesOnTheWayTo(to));
        chain.add(to);
        return chain.size() == 1
                ? Optional.empty()
                : Optional.of(
                        new Refuse(
                                ErrorCode.UPGRADE_UNSUPPORTED,
                                problem
                                        + floor.map(oldest ->
                                                        "the next minor version requires "
                                                                + oldest
                                                                + " or later")
                                                .orElse(
                                                        "etcd moves by one minor version at a"
                                                                + " time"),
                                chain.stream()
                                        .map(version -> command(spec.name(), version))
                                        .collect(Remedy.inOrder())));
    }

    /// Refuses to apply a spec with a version that no member has.
    ///
    /// @param file the file with that spec
    public static Refuse notByApplying(ManagedSpec spec, EtcdVersion running, Object file) {
        Remedy change = command(spec.name(), spec.version());
        String edit = "set version: %s in %s".formatted(running, file);
        Remedy remedy =
                change.or(Remedy.check(edit + ", if the members should keep their version"));
        if (spec.version().compareTo(running) < 0) {
            // The usual cause is a file from before the last upgrade.
            remedy =
                    Remedy.check(edit + ", which may be from before an upgrade")
                            .or(change.comment("only if a downgrade is intended"));
        }
        return new Refuse(
                ErrorCode.SPEC_NOT_APPLICABLE,
                "cannot change the etcd version by applying a spec: the cluster has %s, but %s sets %s"
                        .formatted(running, file, spec.version()),
                remedy);
    }

    public static Remedy command(String cluster, EtcdVersion version) {
        return Subcommand.CLUSTER_UPGRADE.on(cluster).with(version);
    }
}
