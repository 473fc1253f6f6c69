package dev.quorate.app.certs;

import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.certs.CertificateStatus.Kind;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.HandshakeResult;
import dev.quorate.manager.apply.MemberCertificates;
import dev.quorate.manager.apply.StepExecutor;
import dev.quorate.manager.apply.StepOutcome;
import dev.quorate.manager.apply.StepRunner;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.state.LockManager.HeldLock;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Executes the steps of a renewal, and verifies each before the next begins. No restart is needed,
/// because etcd rereads its certificate for every handshake.
record RenewalExecutor(ManagedCluster cluster, HeldLock lock) implements StepRunner {
    /// @throws OperatorException if a running member does not serve its new certificate
    @Override
    public StepOutcome execute(PlanStep step, ClusterView seen, StepExecutor.LockCheck permission)
            throws IOException, InterruptedException {
        permission.check();
        return new StepOutcome.Checked(
                step instanceof PlanStep.RenewCertificates renew ? renew(renew, seen) : renewOwn());
    }

    private Optional<Problem> renew(PlanStep.RenewCertificates step, ClusterView seen)
            throws IOException, InterruptedException {
        if (seen.hosts().stream()
                .noneMatch(at -> at.name().equals(step.host()) && at.reachable())) {
            return Optional.of(
                    new Problem(
                            "host %s cannot be inspected and still has the old ones, so renew again when it is back"
                                    .formatted(step.host())));
        }
        var spec = cluster.spec();
        var member = step.member();
        var host = spec.host(step.host()).orElseThrow();
        var certificates = MemberCertificates.from(cluster.pki());
        certificates.issue(
                member, StepExecutor.certificateNames(host), spec.tls(), cluster.clock().instant());
        try {
            cluster.hosts().fenced(lock).installCertificates(host, member, certificates.of(member));
        } catch (IOException | OperatorException failed) {
            lock.check();
            // The next plan finds that the member serves other certificates.
            return Optional.of(
                    new Problem(
                            "host %s did not receive them, so renew again when it is back (%s)"
                                    .formatted(host.name(), failed.getMessage())));
        }
        var both = TlsEndpoint.both(member, Optional.empty(), host);
        return notListening(new ServedCertificateCheck(cluster).awaitCurrent(both));
    }

    private Optional<Problem> renewOwn() throws IOException, InterruptedException {
        var validity = cluster.spec().tls().leafValidity();
        cluster.pki().issueClient(ClusterPki.OWN_CLIENT, validity, cluster.clock().instant());
        var clientPorts =
                TlsEndpoint.of(cluster, new ArrayList<>()).stream()
                        .filter(endpoint -> endpoint.kind() == Kind.SERVER)
                        .toList();
        return notListening(
                new ServedCertificateCheck(cluster)
                        .await(
                                clientPorts,
                                (_, handshake) -> handshake instanceof HandshakeResult.Completed));
    }

    private static Optional<Problem> notListening(List<TlsEndpoint> endpoints) {
        return endpoints.stream()
                .findFirst()
                .map(first -> "nothing is listening on the " + first)
                .map(Problem::new);
    }
}
