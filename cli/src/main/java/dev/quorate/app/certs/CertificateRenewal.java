package dev.quorate.app.certs;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.certs.CertificateStatus.Kind;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.HandshakeResult;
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
import java.util.function.Consumer;

/// One operation that renews certificates: one member at a time, each proven before the next is
/// touched. No etcd is restarted, since it reads its certificate anew for each handshake.
public final class CertificateRenewal {
    private static final String KIND = "renew";

    private final Cluster cluster;
    private final HeldLock hold;
    private final Journal.Writer journal;
    private final Consumer<String> told;
    private final InstantSource clock;
    private final Duration timeout;

    private CertificateRenewal(
            Cluster cluster,
            HeldLock hold,
            Journal.Writer journal,
            Consumer<String> told,
            InstantSource clock,
            Duration timeout) {
        this.cluster = cluster;
        this.hold = hold;
        this.journal = journal;
        this.told = told;
        this.clock = clock;
        this.timeout = timeout;
    }

    /// @param command as it was typed, or could be
    public record Request(String command, String person, Duration timeout) {}

    /// @param proven whether every listener in question was seen to serve the new serial
    public record Step(String step, String reason, String result, boolean proven, Duration took) {}

    public record Ended(String operation, List<Step> steps) {
        public boolean proven() {
            return steps.stream().allMatch(Step::proven);
        }

        public String result() {
            return proven() ? "done" : "done, not all proven";
        }
    }

    /// @param request after its timeout no further step is begun
    /// @param told each step that is done
    /// @throws OperatorException when a running member does not serve its new certificate
    public static Ended carryOut(
            RenewalPlan plan,
            Cluster cluster,
            HeldLock hold,
            Request request,
            Consumer<String> told,
            InstantSource clock)
            throws IOException, InterruptedException {
        var records = cluster.state().journal();
        var killed =
                records.operations().stream()
                        .filter(earlier -> earlier.kind().equals(KIND) && !earlier.closed())
                        .toList();
        var journal =
                records.beginUnplanned(
                        KIND, request.person(), request.command(), hold.epoch(), clock.instant());
        try {
            var renewal =
                    new CertificateRenewal(cluster, hold, journal, told, clock, request.timeout());
            var ended = new Ended(journal.id(), renewal.carryOut(plan));
            // Nobody goes on with them: what they left undone is due, and so in a later plan.
            for (var earlier : killed) {
                records.resume(earlier, hold.epoch())
                        .close("superseded by: " + request.command(), clock.instant());
            }
            journal.close(ended.result(), clock.instant());
            return ended;
        } catch (OperatorException | IOException problem) {
            journal.close("failed: " + problem.getMessage(), clock.instant());
            throw problem;
        } catch (InterruptedException interrupted) {
            journal.close("interrupted", clock.instant());
            throw interrupted;
        }
    }

    private List<Step> carryOut(RenewalPlan plan) throws IOException, InterruptedException {
        var begun = System.nanoTime();
        var steps = new ArrayList<Step>();
        var listeners = TlsEndpoint.of(cluster, _ -> {});
        for (var planned : plan.members()) {
            checkTime(begun);
            var member = planned.member();
            var both = listeners.stream().filter(one -> one.member().equals(member)).toList();
            if (both.isEmpty()) {
                // Removed while a person was asked: nobody would delete what it is given now.
                told.accept(
                        "  - %s is gone, or its host does not tell: nothing was renewed"
                                .formatted(member));
                continue;
            }
            steps.add(done(planned.step(), planned.reason(), () -> renew(both)));
        }
        if (plan.own().isPresent()) {
            checkTime(begun);
            steps.add(done(RenewalPlan.OWN_STEP, plan.own().get(), this::renewOwn));
        }
        return steps;
    }

    private interface Work {
        /// @return those that do not run, for whom there is no proof
        List<TlsEndpoint> run() throws IOException, InterruptedException;
    }

    private Step done(String what, String reason, Work work)
            throws IOException, InterruptedException {
        hold.check();
        var begun = System.nanoTime();
        journal.unplanned(Type.INTENT, what, reason, clock.instant());
        var silent = attempt(what, work);
        var took = Duration.ofNanos(System.nanoTime() - begun);
        var result =
                silent.isEmpty()
                        ? "done"
                        : "done, not proven: nothing listens on the " + silent.getFirst();
        journal.unplanned(Type.DONE, what, silent.isEmpty() ? "proven" : result, clock.instant());
        told.accept(
                "  %s %s (%s)%s"
                        .formatted(
                                silent.isEmpty() ? "✔" : "!",
                                what,
                                Text.seconds(took),
                                silent.isEmpty() ? "" : ": " + result));
        return new Step(what, reason, result, silent.isEmpty(), took);
    }

    private List<TlsEndpoint> attempt(String what, Work work)
            throws IOException, InterruptedException {
        try {
            return work.run();
        } catch (OperatorException | IOException problem) {
            journal.unplanned(
                    Type.FAILED, what, String.valueOf(problem.getMessage()), clock.instant());
            throw problem;
        }
    }

    private void checkTime(long begunNanos) {
        if (System.nanoTime() - begunNanos > timeout.toNanos()) {
            throw new OperatorException(
                    Failure.TIMED_OUT,
                    ErrorCode.TIMED_OUT,
                    "the certificates were not all renewed within %d s"
                            .formatted(timeout.toSeconds()),
                    "Those renewed so far are proven; the rest was not touched.",
                    "run the same command again to go on");
        }
    }

    /// @param both listeners of one member
    private List<TlsEndpoint> renew(List<TlsEndpoint> both)
            throws IOException, InterruptedException {
        cluster.pki()
                .issueMember(
                        both.getFirst().member(),
                        StepExecutor.certificateNames(both.getFirst().host()),
                        cluster.spec().tls().leafValidity(),
                        clock.instant());
        return new ServedCertificateCheck(cluster).ofOwn(both);
    }

    private List<TlsEndpoint> renewOwn() throws IOException, InterruptedException {
        cluster.pki()
                .issueClient(
                        ClusterPki.OWN_CLIENT,
                        cluster.spec().tls().leafValidity(),
                        clock.instant());
        var clientPorts =
                TlsEndpoint.of(cluster, _ -> {}).stream()
                        .filter(one -> one.kind() == Kind.SERVER)
                        .toList();
        return new ServedCertificateCheck(cluster)
                .of(clientPorts, (_, handshake) -> handshake instanceof HandshakeResult.Completed);
    }
}
