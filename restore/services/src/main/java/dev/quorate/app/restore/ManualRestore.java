package dev.quorate.app.restore;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.manager.spec.Capability;
import dev.quorate.restore.adopted.AdoptedSteps;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// The answer to `restore run --in-place` for an adopted cluster that Quorate cannot restore in
/// place.
///
/// @param procedure the lines of the distribution's own procedure; empty if the refusal has a
///   simpler remedy
public record ManualRestore(List<String> procedure, OperatorException refusal) {
    /// Returns empty if Quorate can restore the cluster in place.
    ///
    /// @param restoreCommand selects the restore target, and lacks only a destination
    public static Optional<ManualRestore> of(
            AdoptedCluster cluster, Machine machine, Remedy restoreCommand, Instant now)
            throws IOException {

        if (cluster.can(Capability.REPLACE_DATA)) {
            return Optional.empty();
        }
        AdoptedAccess external = cluster.spec().access();
        var name = cluster.name();
        if (machine.pod() && external.installation() == InstallationKind.OTHER) {
            return Optional.of(new ManualRestore(List.of(), missingChartValues(name)));
        }
        if (!external.restorableOnHosts()) {
            var problem =
                    "cannot restore cluster \"%s\" in place: it is adopted (%s), and Quorate automates this only for kubeadm, systemd units and StatefulSets"
                            .formatted(name, external.installation().label());
            return Optional.of(after(refusal(problem, Remedy.NONE), cluster, restoreCommand, now));
        }

        var refusal =
                refusal(
                        "cannot restore cluster \"%s\" in place: it is adopted (%s), and its spec lists no hosts"
                                .formatted(name, external.installation().label()),
                        AdoptedSteps.addHosts(cluster)
                                .then(
                                        Remedy.changeSpec(name, "add spec.hosts, if etcd is down")
                                                .asAlternative())
                                .then(
                                        Subcommand.DR_RUNBOOK
                                                .on(name)
                                                .comment("how to restore it by hand")));
        var procedure =
                external.installation() == InstallationKind.KUBEADM
                        ? List.<String>of()
                        : after(refusal, cluster, restoreCommand, now).procedure();
        return Optional.of(
                new ManualRestore(
                        procedure,
                        procedure.isEmpty() ? refusal : refusal.with("procedure", procedure)));
    }

    /// Adds the procedure to the refusal of an installation.
    public static ManualRestore after(
            OperatorException refusal, AdoptedCluster cluster, Remedy restoreCommand, Instant now)
            throws IOException {
        var toFile = restoreCommand.with("--to-file", "%s-restored.db".formatted(cluster.name()));
        var lines =
                OwnerProcedure.of(cluster.spec().access(), cluster.knownMembers(), now)
                        .numbered(cluster.name(), toFile.text());
        return new ManualRestore(
                lines,
                refusal.withRemedy(
                                toFile.comment(
                                        "step 1 of the procedure; run the other steps as root"))
                        .with("procedure", lines));
    }

    private static OperatorException missingChartValues(String cluster) {
        return refusal(
                "cannot restore cluster \"%s\" in place: its spec names no StatefulSet"
                        .formatted(cluster),
                Remedy.shell("kubectl get statefulsets --all-namespaces")
                        .comment("shows etcd's NAMESPACE and NAME")
                        .then(
                                Remedy.check(
                                        "upgrade the Helm release with --reuse-values --set"
                                            + " cluster.spec.external.statefulSet.namespace=NAMESPACE,cluster.spec.external.statefulSet.name=NAME,rbac.restoreStatefulSet=true"
                                            + " and run the same command again"))
                        .or(
                                Subcommand.DR_RUNBOOK
                                        .on(cluster)
                                        .comment("if etcd is not a StatefulSet")));
    }

    private static OperatorException refusal(String problem, Remedy remedy) {
        return ErrorCode.NOT_APPLICABLE.error(problem, remedy);
    }
}
