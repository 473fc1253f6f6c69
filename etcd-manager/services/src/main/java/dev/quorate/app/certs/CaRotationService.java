package dev.quorate.app.certs;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.SafetyCheck;
import dev.quorate.ShellText;
import dev.quorate.Subcommand;
import dev.quorate.app.cluster.ChangePlan;
import dev.quorate.app.cluster.ChangeService;
import dev.quorate.certs.CaRotation.Phase;
import dev.quorate.certs.ClusterCas;
import dev.quorate.manager.apply.MemberCertificates;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.plan.model.Intent;

import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/// Plans the commands of a CA rotation. [ChangeService] applies the plans.
public final class CaRotationService {
    private final ChangeService changes;
    private final InstantSource clock;

    public CaRotationService(ChangeService changes, InstantSource clock) {
        this.changes = changes;
        this.clock = clock;
    }

    /// A planned command.
    ///
    /// @param outage whether a CA is outside its validity, so that the cluster is down until the
    ///   rotation is finished
    /// @param brokenClients the issued client certificates that stop working
    /// @param bundle the file with the old and the new client CA
    /// @param leavesCompanyCa whether self-signed CAs replace those of a company
    public record Plan(
            ChangePlan change,
            boolean outage,
            List<String> brokenClients,
            Path bundle,
            boolean leavesCompanyCa) {
        public Plan with(ChangePlan other) {
            return new Plan(other, outage, brokenClients, bundle, leavesCompanyCa);
        }
    }

    /// @param first `STARTING`, `SWITCHING` or `ROLLING_BACK`
    /// @param caDirectory the new CAs for `STARTING`; without it, they are created
    /// @throws OperatorException [Failure#REFUSED] if the command does not fit the progress of the
    ///   rotation, or a member is down
    public Plan plan(
            ManagedCluster cluster,
            Phase first,
            Optional<Path> caDirectory,
            Optional<String> escrowOverride)
            throws IOException, InterruptedException {
        var rotation = cluster.pki().rotation();
        rotation.requireAllowed(first, cluster.name());
        Optional<ClusterCas> next = rotation.nextCas();
        if (caDirectory.isPresent()) {
            ClusterCas given =
                    rotation.checkCas(caDirectory.get(), cluster.name(), clock.instant());
            MemberCertificates.requirePermitted(
                    given, cluster.spec().hosts(), cluster.spec().extraNames());
            next = Optional.of(given);
        }
        boolean leavesCompanyCa =
                first != Phase.ROLLING_BACK
                        && cluster.pki().cas().filter(ClusterCas::hasCompanyCa).isPresent()
                        && next.filter(ClusterCas::hasCompanyCa).isEmpty();
        Optional<String> source = caDirectory.map(path -> path.toAbsolutePath().toString());
        var phase = rotation.phase();
        var outage = rotation.causesOutage(clock.instant());
        // An interrupted command may have stopped a member itself, and rollback must work while one
        // is down.
        if (!outage
                && first != Phase.ROLLING_BACK
                && (phase == Phase.NONE || phase == Phase.STARTED)) {
            requireHealthy(cluster);
        }
        var command =
                first.next().text()
                        + " -c "
                        + cluster.name()
                        + source.map(path -> ShellText.arguments(List.of("--ca-dir", path)))
                                .orElse("")
                        + escrowOverride
                                .map(reason ->
                                        ShellText.arguments(
                                                List.of(
                                                        "--override",
                                                        SafetyCheck.OUTDATED_ESCROW.toString(),
                                                        "--reason",
                                                        reason)))
                                .orElse("");
        var broken =
                first == Phase.STARTING || phase == Phase.FINISHING
                        ? List.<String>of()
                        : rotation.clientsOf(first == Phase.SWITCHING);
        return new Plan(
                changes.plan(
                        cluster,
                        new Intent.RotateCa(first, outage, escrowOverride, source),
                        command),
                outage,
                broken,
                rotation.bundle(),
                leavesCompanyCa);
    }

    private static void requireHealthy(ManagedCluster cluster)
            throws IOException, InterruptedException {
        var view = cluster.observe(Cluster.PROBE_TIMEOUT);
        new ClaimState(cluster.state()).requireCurrent();
        var unhealthy =
                view.members().stream()
                        .filter(member -> !member.healthy())
                        .map(member -> member.member().label())
                        .toList();
        if (view.membership().isEmpty() || !unhealthy.isEmpty()) {
            throw ErrorCode.VOTERS_DOWN.error(
                    "cannot rotate the CAs while members are unhealthy: "
                            + (unhealthy.isEmpty()
                                    ? "no member responds"
                                    : String.join(", ", unhealthy)),
                    Subcommand.CLUSTER_STATUS
                            .on(cluster.name())
                            .comment("then start or replace them"));
        }
    }
}
