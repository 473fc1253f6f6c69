package dev.quorate.app.cluster;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.Journal.Operation;
import dev.quorate.manager.state.JournalEntry;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Translates the member commands for an adopted cluster into intents. A new member keeps the name
/// of the old one, so a repeated command is recognized by its node.
///
/// @param view includes the nodes
record AdoptedMemberRequests(AdoptedCluster cluster, ClusterView view) {
    /// After the daemon has finished an interrupted command, the same command counts as its
    /// repetition for this long.
    private static final Duration REPEAT_PERIOD = Duration.ofMinutes(15);

    static AdoptedMemberRequests observe(AdoptedCluster cluster)
            throws IOException, InterruptedException {
        return new AdoptedMemberRequests(cluster, cluster.observeWithHosts(Cluster.PROBE_TIMEOUT));
    }

    /// Returns the intent to replace a member. The name may also be that of a node without a
    /// member, as after an interrupted repair.
    Intent replace(String member, Optional<String> with) throws IOException {
        Optional<Intent> unseen = unseenIntent();
        if (unseen.orElse(null) instanceof Intent.Replace earlier
                && MemberHosts.sameId(earlier.target(), member)) {
            return earlier;
        }
        HostView host = MemberHosts.host(view, member, cluster);
        if (with.isPresent() && !with.get().equals(host.name())) {
            throw ErrorCode.USAGE.error(
                    "--with does not apply to an adopted cluster, whose members are replaced in"
                            + " place",
                    Subcommand.MEMBER_REMOVE
                            .on(cluster.name())
                            .with(member)
                            .then(Subcommand.MEMBER_ADD.on(cluster.name()).with(with.get())));
        }
        MemberId old = voterOn(host).map(voter -> voter.member().id()).orElse(MemberId.NONE);
        return unfinishedJoin(host).orElse(new Intent.Replace(old, Optional.of(host.name())));
    }

    /// @param name empty for the only node that has no voter
    Intent add(Optional<String> name) throws IOException {
        Optional<String> resumed =
                unseenIntent()
                        .filter(Intent.Reconcile.class::isInstance)
                        .flatMap(Intent::joiningHost);
        HostView host = name.or(() -> resumed).map(this::hostToAdd).orElseGet(this::onlyFreeHost);
        Optional<Intent> unfinished = unfinishedJoin(host);
        if (voterOn(host).isEmpty()) {
            return unfinished.orElse(new Intent.Reconcile(Optional.of(host.name())));
        }
        return unfinished
                .filter(Intent.Reconcile.class::isInstance)
                .orElseThrow(() ->
                        ErrorCode.HOST_OCCUPIED.error(
                                host.label() + " already has a member",
                                Subcommand.MEMBER_REPLACE
                                        .on(cluster.name())
                                        .with(host.name())
                                        .comment("if its data is lost")));
    }

    /// Returns the plan, unless a new request would not give the node a new member. If [#view] has
    /// missed the node's member, that member would pass for its own replacement.
    ChangePlan requireJoin(ChangePlan plan) throws IOException {
        boolean knewMember =
                plan.intent() instanceof Intent.Replace replace
                        && !replace.target().equals(MemberId.NONE);
        boolean promotes =
                plan.preview().steps().stream()
                        .anyMatch(next -> next.step() instanceof PlanStep.PromoteLearner);
        if (knewMember
                || promotes
                || plan.isRefused()
                || unseenIntent().equals(Optional.of(plan.intent()))) {
            return plan;
        }
        throw ErrorCode.CONFLICT.error(
                "cluster \"%s\" changed while the plan was made".formatted(cluster.name()),
                Remedy.repeat());
    }

    private HostView hostToAdd(String name) {
        return view.hosts().stream()
                .filter(host ->
                        host.name().equals(name) || host.requireNode().member().equals(name))
                .findFirst()
                .orElseThrow(() -> cluster.noHostFor(name));
    }

    private HostView onlyFreeHost() {
        var _ = MemberHosts.voters(view, cluster.name());
        List<HostView> free =
                view.hosts().stream().filter(host -> voterOn(host).isEmpty()).toList();
        if (free.isEmpty()) {
            throw cluster.noHostFor("a new member");
        }
        if (free.size() > 1) {
            throw ErrorCode.USAGE.error(
                    "several %ss have no member; name one of them"
                            .formatted(free.getFirst().requireNode().kind()),
                    Subcommand.MEMBER_ADD.on(cluster.name()).with(free.getFirst().name()));
        }
        return free.getFirst();
    }

    Intent remove(String member, Optional<String> overrideReason) throws IOException {
        if (unseenIntent().orElse(null) instanceof Intent.Remove earlier
                && view.member(earlier.target()).isEmpty()) {
            boolean sameNode =
                    view.host(member)
                            .filter(host -> view.memberAt(host.peerUrl()).isEmpty())
                            .isPresent();
            if (sameNode || cluster.state().journal().names(earlier.target()).contains(member)) {
                return earlier;
            }
        }
        MemberView target =
                view.host(member)
                        .flatMap(host -> view.memberAt(host.peerUrl()))
                        .orElseGet(() -> MemberHosts.member(view, member, cluster.name()));
        return new Intent.Remove(target.member().id(), overrideReason);
    }

    /// Returns the hosts of all members. Without a member list, every host may have one.
    List<String> allHosts() {
        if (view.members().isEmpty()) {
            return view.hosts().stream().map(HostView::name).toList();
        }
        return view.members().stream()
                .map(seen ->
                        seen.host()
                                .orElseThrow(() -> cluster.noHostFor(seen.member().label()))
                                .name())
                .toList();
    }

    private Optional<MemberView> voterOn(HostView host) {
        return view.memberAt(host.peerUrl()).filter(seen -> !seen.member().learner());
    }

    /// Returns the interrupted request for this node, unless its new member has failed too.
    private Optional<Intent> unfinishedJoin(HostView host) throws IOException {
        if (voterOn(host).filter(voter -> !voter.canRecover()).isPresent()) {
            return Optional.empty();
        }
        return unseenIntent()
                .filter(intent -> intent.joiningHost().equals(Optional.of(host.name())));
    }

    /// Returns the last command's request if the user has not seen its end.
    private Optional<Intent> unseenIntent() throws IOException {
        return cluster.state().journal().operations().reversed().stream()
                .filter(Operation::planned)
                .findFirst()
                .filter(this::endIsUnseen)
                .map(Operation::intent);
    }

    private boolean endIsUnseen(Operation operation) {
        JournalEntry last = operation.entries().getLast();
        if (!operation.closed()) {
            // After different hashes, the command is repeated to get a new member.
            return !(last.type() == JournalEntry.Type.FAILED
                    && last.step().orElse(null) instanceof PlanStep.CompareData);
        }
        return operation.endedBy().equals(ClusterReconciler.USER)
                && last.at().plus(REPEAT_PERIOD).isAfter(view.at())
                && view.members().stream().allMatch(MemberView::healthy);
    }
}
