package dev.quorate.app.certs;

import com.fasterxml.jackson.annotation.JsonIgnore;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Stopwatch;
import dev.quorate.Text;
import dev.quorate.certs.CertificateStatus.Kind;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.HandshakeResult;
import dev.quorate.manager.apply.MemberCertificates;
import dev.quorate.manager.apply.StepExecutor;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.state.Journal;
import dev.quorate.manager.state.JournalEntry.Type;
import dev.quorate.manager.state.LockManager.HeldLock;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// Runs one journaled certificate renewal. Each member is verified before the next is renewed. No
/// restart is needed, because etcd rereads its certificate for every handshake.
public final class CertificateRenewal {
    private static final String KIND = "renew";

    private final Cluster cluster;
    private final HeldLock lock;
    private final Journal.Writer journal;
    private final Consumer<String> progress;
    private final InstantSource clock;
    private final Duration timeout;

    private CertificateRenewal(
            Cluster cluster,
            HeldLock lock,
            Journal.Writer journal,
            Consumer<String> progress,
            InstantSource clock,
            Duration timeout) {
        this.cluster = cluster;
        this.lock = lock;
        this.journal = journal;
        this.progress = progress;
        this.clock = clock;
        this.timeout = timeout;
    }

    /// The journal details and time limit of a renewal.
    ///
    /// @param command the equivalent command line
    /// @param timeout the time after which no further step starts
    public record Request(String command, String user, Duration timeout) {}

    /// A completed step.
    ///
    /// @param verified whether every affected endpoint completed a handshake with the new
    ///   certificate
    public record Step(
            String step,
            String reason,
            String result,
            @JsonIgnore boolean verified,
            Duration seconds) {}

    /// The result of a renewal.
    public record Result(
            String operation, String cluster, List<Step> steps, String result, Duration seconds) {
        public boolean verified() {
            return steps.stream().allMatch(Step::verified);
        }
    }

    /// Runs a plan. The caller holds the operation lock.
    ///
    /// @param progress receives one line for each completed step
    /// @throws OperatorException if a running member does not serve its new certificate
    public static Result run(
            RenewalPlan plan,
            Cluster cluster,
            HeldLock lock,
            Request request,
            Consumer<String> progress,
            InstantSource clock)
            throws IOException, InterruptedException {
        var start = Stopwatch.start();
        var records = cluster.state().journal();
        var killed =
                records.operations().stream()
                        .filter(earlier -> earlier.kind().equals(KIND) && !earlier.closed())
                        .toList();
        var journal =
                records.beginUnplanned(
                        KIND, request.user(), request.command(), lock.epoch(), clock.instant());
        try {
            var renewal =
                    new CertificateRenewal(
                            cluster, lock, journal, progress, clock, request.timeout());
            var steps = renewal.run(plan);
            var result =
                    steps.stream().allMatch(Step::verified) ? "done" : "done, not all verified";
            // Killed renewals are never resumed: certificates they missed are still due, so a later
            // plan includes them.
            for (var earlier : killed) {
                records.resume(earlier, lock.epoch())
                        .close("superseded by: " + request.command(), clock.instant());
            }
            journal.close(result, clock.instant());
            return new Result(journal.id(), cluster.name(), steps, result, start.elapsed());
        } catch (OperatorException | IOException problem) {
            journal.close("failed: " + problem.getMessage(), clock.instant());
            throw problem;
        } catch (InterruptedException interrupted) {
            journal.close("interrupted", clock.instant());
            throw interrupted;
        }
    }

    private List<Step> run(RenewalPlan plan) throws IOException, InterruptedException {
        var start = Stopwatch.start();
        var steps = new ArrayList<Step>();
        var endpoints = TlsEndpoint.of(cluster, _ -> {});
        for (var planned : plan.members()) {
            checkTime(start);
            var member = planned.member();
            var both =
                    endpoints.stream()
                            .filter(endpoint -> endpoint.member().equals(member))
                            .toList();
            if (both.isEmpty()) {
                // The member was removed during confirmation. New certificates for it would never
                // be deleted.
                progress.accept(
                        "  - Skipped %s: the member was removed, or its host cannot be inspected"
                                .formatted(member));
                continue;
            }
            steps.add(
                    runStep(
                            RenewalPlan.certificatesOf(member),
                            planned.reason(),
                            () -> renew(both)));
        }
        if (plan.own().isPresent()) {
            checkTime(start);
            steps.add(runStep(RenewalPlan.OWN_CERTIFICATE, plan.own().get(), this::renewOwn));
        }
        return steps;
    }

    private interface Work {
        /// Renews certificates, and returns the reason if they could not be verified.
        Optional<String> run() throws IOException, InterruptedException;
    }

    private Step runStep(String certificates, String reason, Work work)
            throws IOException, InterruptedException {
        var step = "renew " + certificates;
        lock.check();
        var start = Stopwatch.start();
        journal.unplanned(Type.INTENT, step, reason, clock.instant());
        var problem = attempt(step, work);
        var took = start.elapsed();
        var result = problem.map(cause -> "done, not verified: " + cause).orElse("done");
        journal.unplanned(
                Type.DONE, step, problem.isEmpty() ? "verified" : result, clock.instant());
        progress.accept(
                problem.map(cause ->
                                "  ! Renewed %s, not verified: %s".formatted(certificates, cause))
                        .orElse("  ✔ Renewed %s (%s)".formatted(certificates, Text.seconds(took))));
        return new Step(step, reason, result, problem.isEmpty(), took);
    }

    private static Optional<String> notListening(List<TlsEndpoint> endpoints) {
        return endpoints.stream().findFirst().map(first -> "nothing is listening on the " + first);
    }

    private Optional<String> attempt(String step, Work work)
            throws IOException, InterruptedException {
        try {
            return work.run();
        } catch (OperatorException | IOException problem) {
            journal.unplanned(
                    Type.FAILED, step, String.valueOf(problem.getMessage()), clock.instant());
            throw problem;
        }
    }

    private void checkTime(Stopwatch start) {
        if (start.reached(timeout)) {
            throw ErrorCode.TIMED_OUT.error(
                    "certificate renewal timed out after %s".formatted(Text.duration(timeout)),
                    "Completed renewals are kept. The remaining certificates were not changed.",
                    "run the same command to resume");
        }
    }

    /// Renews one member.
    ///
    /// @param both its peer and client endpoints
    private Optional<String> renew(List<TlsEndpoint> both)
            throws IOException, InterruptedException {
        var member = both.getFirst().member();
        var host = both.getFirst().host();
        var certificates = MemberCertificates.from(cluster.pki());
        certificates.issue(
                member, StepExecutor.certificateNames(host), cluster.spec().tls(), clock.instant());
        try {
            cluster.hosts().fenced(lock).installCertificates(host, member, certificates.of(member));
        } catch (IOException | OperatorException failed) {
            lock.check();
            // The next plan finds that the member serves other certificates.
            return Optional.of(
                    "host %s did not receive them, so renew again when it is back (%s)"
                            .formatted(host.name(), failed.getMessage()));
        }
        return notListening(new ServedCertificateCheck(cluster).awaitCurrent(both));
    }

    private Optional<String> renewOwn() throws IOException, InterruptedException {
        cluster.pki()
                .issueClient(
                        ClusterPki.OWN_CLIENT,
                        cluster.spec().tls().leafValidity(),
                        clock.instant());
        var clientPorts =
                TlsEndpoint.of(cluster, _ -> {}).stream()
                        .filter(endpoint -> endpoint.kind() == Kind.SERVER)
                        .toList();
        return notListening(
                new ServedCertificateCheck(cluster)
                        .await(
                                clientPorts,
                                (_, handshake) -> handshake instanceof HandshakeResult.Completed));
    }
}
