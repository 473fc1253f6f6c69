package dev.quorate.manager.claim;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.Subcommand;
import dev.quorate.manager.claim.model.Claim;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.host.Host;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.HostSpec;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/// Decides before each step whether this manager may still change the cluster. Hosts refuse an
/// earlier manager by themselves, but etcd's membership API does not.
///
/// 1. A replaced or outdated manager takes no step.
/// 2. A new or reinstalled host accepts any manager. The daemon therefore changes certificates and
///    the membership only if a majority of the members' hosts admit it.
/// 3. Changed settings reach the store before they reach a host. Only a CA rotation stops if that
///    fails.
/// 4. Hosts that have missed a takeover or a change of settings receive the current fencing token.
public final class ManagerFence {
    private static final Logger LOG = LoggerFactory.getLogger(ManagerFence.class);

    private final ClaimState claims;
    private final Host hosts;
    private final Upload upload;

    /// The fencing token that each lagging host was last sent. A failing host is not tried at every
    /// observation.
    private final Map<HostSpec, FencingToken> sent = new ConcurrentHashMap<>();

    private Optional<FencingToken> attemptedUpload = Optional.empty();

    /// Uploads the escrow and the fencing token.
    public interface Upload {
        /// Returns the problem if that fails.
        Optional<Problem> run() throws IOException, InterruptedException;
    }

    public ManagerFence(ClaimState claims, Host hosts, Upload upload) {
        this.claims = claims;
        this.hosts = hosts;
        this.upload = upload;
    }

    /// Returns the refusal of rule 1, if it applies.
    public Optional<Refuse> refusal(ClusterView view) throws IOException {
        return claims.compare(view)
                .map(conflict ->
                        new Refuse(conflict.code(), conflict.problem(), conflict.remedy()));
    }

    /// Applies all rules to the planner's decision.
    ///
    /// @return empty if time has passed, so that the cluster must be observed again
    public Optional<Decision> admit(
            Decision planned, ClusterSpec spec, ClusterView view, Intent intent, boolean unattended)
            throws IOException, InterruptedException {
        Optional<Refuse> refusal = refusal(view);
        if (refusal.isPresent()) {
            return Optional.of(refusal.get());
        }
        Decision decision = unattended ? confirmedByMajority(planned, spec, view) : planned;
        if (decision instanceof Decision.Converged
                && intent instanceof Intent.Rollout rollout
                && rollout.upgrade()) {
            // A copy from the middle of an upgrade has the same spec, but would start members with
            // the older etcd.
            claims.advance();
        }
        if (!(decision instanceof Decision.Proceed proceed)) {
            return Optional.of(decision);
        }

        Optional<FencingToken> token = Optional.of(claims.current().token());
        boolean required = requiresEscrow(intent, spec);
        // A phase does not begin while the store is down.
        boolean checksStore = required && proceed.step() instanceof PlanStep.EnterCaPhase;
        if ((checksStore || !token.equals(claims.published())) && !token.equals(attemptedUpload)) {
            attemptedUpload = token;
            Optional<Problem> problem = upload.run();
            return required
                    ? problem.map(Problem::text).map(this::escrowOutdated)
                    : Optional.empty();
        }
        if (required && !token.equals(claims.published())) {
            return Optional.of(escrowOutdated("the last upload failed"));
        }
        return claimLaggingHosts(spec, view) ? Optional.empty() : Optional.of(decision);
    }

    /// Returns whether the operation must wait for the escrow's upload, as a planned CA rotation
    /// does. A rotation that ends an outage is a recovery, which the store must not block.
    private static boolean requiresEscrow(Intent intent, ClusterSpec spec) {
        return intent instanceof Intent.RotateCa rotation
                && !rotation.outage()
                && rotation.escrowOverride().isEmpty()
                && !spec.backup().escrow().isEmpty();
    }

    private Decision escrowOutdated(String cause) {
        attemptedUpload = Optional.empty();
        Remedy override =
                Remedy.repeat()
                        .overriding(SafetyCheck.OUTDATED_ESCROW)
                        .comment("risk losing the CAs with this machine");
        return new Refuse(
                ErrorCode.ESCROW_OUTDATED,
                "cannot rotate the CAs while the escrow cannot be updated: " + cause,
                Remedy.check("repair the backup store").then(Remedy.RETRY).or(override));
    }

    /// Applies rule 2 to a view that has passed [#refusal].
    public static Decision confirmedByMajority(
            Decision decision, ClusterSpec spec, ClusterView view) {
        if (!(decision instanceof Decision.Proceed proceed) || !needsMajority(proceed.step())) {
            return decision;
        }
        int members = spec.desiredMembers().orElse(view.hosts().size());
        List<HostView> candidates = view.hosts();
        if (view.membership().isPresent()) {
            members = view.voters().size();
            candidates = view.voters().stream().flatMap(voter -> voter.host().stream()).toList();
        }
        long confirming =
                candidates.stream().filter(host -> host.reachable() && host.owned()).count();
        if (2 * confirming > members) {
            return decision;
        }
        return new Refuse(
                ErrorCode.CLAIM_UNCONFIRMED,
                "cannot %s automatically: only %d/%d members' hosts confirm that this is the current manager"
                        .formatted(proceed.step().summary(), confirming, members),
                Subcommand.DOCTOR
                        .on(spec.name())
                        .comment("shows why the other hosts cannot be inspected"));
    }

    private static boolean needsMajority(PlanStep step) {
        return step instanceof PlanStep.AddLearner
                || step instanceof PlanStep.PromoteLearner
                || step instanceof PlanStep.RemoveMember
                || step instanceof PlanStep.PrepareHost
                || step instanceof PlanStep.RenewCertificates
                || step instanceof PlanStep.EnterCaPhase;
    }

    /// Applies rule 4 to a view that has passed [#refusal], and returns whether it has contacted a
    /// host.
    public boolean claimLaggingHosts(ClusterSpec spec, ClusterView view) throws IOException {
        if (view.adopted()) {
            // Only an operator claims the owner's nodes.
            return false;
        }
        FencingToken own = claims.recorded().token();
        boolean contacted = false;
        for (HostView host : view.hosts()) {
            if (!host.reachable() || !lags(host, own, spec)) {
                sent.remove(host.spec());
            } else if (!own.equals(sent.put(host.spec(), own))) {
                claim(host.spec());
                contacted = true;
            }
        }
        return contacted;
    }

    private boolean lags(HostView host, FencingToken own, ClusterSpec spec) throws IOException {
        Optional<FencingToken> recorded = host.diagnostics().token();
        if (own.claim().replaces(recorded.map(FencingToken::claim).orElse(Claim.FIRST))) {
            return true;
        }
        return host.owned() && !recorded.equals(Optional.of(own)) && !claims.casAwaitEscrow(spec);
    }

    private void claim(HostSpec host) throws ClosedByInterruptException {
        try {
            hosts.claim(host);
        } catch (ClosedByInterruptException interrupted) {
            throw interrupted;
        } catch (IOException | OperatorException failed) {
            // The next change of the host records the fencing token, or reports why it cannot.
            LOG.debug("cannot claim host {}", host.name(), failed);
        }
    }
}
