package dev.quorate.app.status.rules;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.status.model.ClusterFacts;
import dev.quorate.app.status.model.MemberStatus;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.EndpointView;
import dev.quorate.manager.observe.MemberUrls;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.ProbeResult;
import dev.quorate.manager.plan.OutageAdvice;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.net.Urls;

import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// Chooses the member commands that work on an adopted cluster. The runbook covers all other cases.
///
/// A removal always follows a step that stops etcd, because a removed node without data can
/// bootstrap a cluster of its own.
record AdoptedRemedies(ClusterFacts facts, AdoptedAccess access) {
    /// Returns the commands for an unhealthy member, or empty if none applies.
    Optional<Remedy> repair(MemberStatus member) {
        if (!mayChangeMembers()) {
            return Optional.empty();
        }
        MemberView seen = facts.view().member(MemberId.parse(member.id())).orElseThrow();
        if (operation().isPresent()) {
            return operation();
        }
        if (servesSeparateCluster(seen)) {
            return Optional.of(Remedy.NONE);
        }
        if (seen.member().name().isEmpty()) {
            Remedy removal =
                    removeAfter(
                            "unless %s is joining right now, make sure that etcd is stopped there",
                            seen);
            // A restored voter has no name until it starts, although it has all the data.
            Optional<HostSpec> host = hostOf(seen);
            if (host.isPresent() && !seen.member().learner()) {
                return Optional.of(
                        command(Subcommand.MEMBER_LOGS, host.get().name())
                                .comment("shows why etcd has not started")
                                .or(removal));
            }
            return Optional.of(removal);
        }
        if (hostOf(seen).isEmpty()) {
            return Optional.empty();
        }
        String name = member.label();
        if (member.state() == MemberStatus.State.STOPPED) {
            return Optional.of(command(Subcommand.MEMBER_START, name));
        }
        if (member.needsReplacement() && canReplace(name)) {
            return Optional.of(command(Subcommand.MEMBER_REPLACE, name));
        }
        Remedy remedy = command(Subcommand.MEMBER_LOGS, name);
        if (member.responded()) {
            return Optional.of(remedy);
        }
        if (seen.member().peerUrls().stream().anyMatch(facts.view()::hasUnservedMemberAt)) {
            return Optional.of(remedy.then(compareWithOthers(name)));
        }
        remedy = remedy.then(command(Subcommand.MEMBER_START, name).comment("if etcd is stopped"));
        if (canReplace(name)) {
            return Optional.of(
                    remedy.or(
                            command(Subcommand.MEMBER_REPLACE, name)
                                    .comment("if it keeps crashing, or its data is lost")));
        }
        return Optional.of(
                remedy.or(runbook().comment("if it keeps crashing, or its data is lost")));
    }

    /// A member that has never served in this cluster has the only copy of the data if the others
    /// have started empty. A start would then overwrite its log.
    private Remedy compareWithOthers(String name) {
        return Subcommand.DR_RECOVER_QUORUM
                .on(facts.name())
                .with("--from", name, "--dry-run")
                .comment("it has never served here, so the others may have started empty")
                .or(command(Subcommand.MEMBER_REPLACE, name).comment("if it has no data"));
    }

    /// Returns the steps that [#repair] lacks for a learner or a dead member.
    Remedy unblockJoin(MemberView seen) {
        if (!mayChangeMembers() || servesSeparateCluster(seen)) {
            return Remedy.NONE;
        }
        if (operation().isPresent()) {
            return operation().get();
        }
        if (!isDown(facts.view(), seen)) {
            return promote(seen);
        }
        if (seen.member().name().isEmpty()
                || facts.diagnosis().stopped().contains(seen.member().name())) {
            return Remedy.NONE;
        }
        return removeAfter("if %s is lost for good, power it off", seen)
                .comment("needs --override unreachable-hosts if Quorate cannot stop etcd there")
                .asAlternative();
    }

    Remedy addVoter() {
        if (facts.spec().isStatefulSet()) {
            // The condition of each inspected pod has the commands.
            return new PodRemedies(facts).inspection().orElse(Remedy.NONE);
        }
        if (!mayChangeMembers()) {
            return runbook();
        }
        if (operation().isPresent()) {
            return operation().get();
        }
        if (!facts.view().learners().isEmpty()) {
            MemberView learner = facts.view().learners().getFirst();
            return isDown(facts.view(), learner) ? Remedy.NONE : promote(learner);
        }
        List<HostSpec> used =
                facts.view().members().stream().flatMap(seen -> hostOf(seen).stream()).toList();
        // Any host could be that of a member whose host is unknown.
        if (used.size() < facts.view().members().size()) {
            return runbook();
        }
        return hosts().stream()
                .filter(host -> !used.contains(host))
                .findFirst()
                .map(this::add)
                .orElse(runbook());
    }

    Remedy endSeparateCluster(EndpointView endpoint) {
        if (facts.spec().isStatefulSet()) {
            return new PodRemedies(facts).inspection().orElse(runbook());
        }
        if (mayFollowWrongCluster()) {
            return Remedy.check(
                            "find out which nodes have the real data, and stop etcd on the others")
                    .then(runbook());
        }
        URI url = endpoint.url();
        Optional<MemberView> member =
                facts.view().members().stream()
                        .filter(seen -> seen.answered().isEmpty() && isAt(seen, url))
                        .findFirst();
        Optional<HostSpec> host = member.flatMap(this::hostOf).or(() -> hostAt(url));
        Remedy remedy;
        if (host.isEmpty() || hasRespondingMember(host.get())) {
            remedy = stopManually(url).then(runbook());
        } else {
            remedy =
                    command(Subcommand.MEMBER_STOP, host.get().name())
                            .then(rejoin(host.get(), member));
        }
        if (member.isEmpty()
                && endpoint.probe() instanceof ProbeResult.ForeignCluster
                && access.endpoints().contains(url)) {
            return remedy.or(
                    Subcommand.CLUSTER_APPLY
                            .on(facts.name())
                            .with("-f", "SPEC")
                            .comment(
                                    "without that endpoint, if the node now belongs to another"
                                            + " cluster"));
        }
        return remedy;
    }

    private boolean hasRespondingMember(HostSpec host) {
        return facts.view().members().stream()
                .anyMatch(seen ->
                        seen.answered().isPresent() && hostOf(seen).equals(Optional.of(host)));
    }

    private Remedy stopManually(URI url) {
        if (access.restorableOnHosts()) {
            return OutageAdvice.stopMember(access).comment("on the node that serves " + url);
        }
        return Remedy.check("stop the etcd at %s, and keep it from restarting".formatted(url));
    }

    private Remedy rejoin(HostSpec host, Optional<MemberView> member) {
        if (member.isEmpty()) {
            return add(host);
        }
        String name = member.get().member().label();
        return canReplace(name) ? command(Subcommand.MEMBER_REPLACE, name) : runbook();
    }

    boolean canReplace(String name) {
        List<MemberView> voters = facts.view().voters();

        return mayChangeMembers()
                && voters.size() >= 3
                && voters.stream()
                        .anyMatch(seen ->
                                seen.member().label().equals(name) && hostOf(seen).isPresent());
    }

    private boolean mayChangeMembers() {
        boolean ownerChangesMembers =
                switch (access.installation()) {
                    case STATEFULSET, K3S, RKE2 -> true;
                    case KUBEADM, KUBESPRAY, DEBIAN, SYSTEMD, OTHER -> false;
                };
        return !ownerChangesMembers && facts.view().quorum().held() && !mayFollowWrongCluster();
    }

    /// Returns whether the responding members may not be the real cluster. If emptied nodes have
    /// the quorum, the node that seems to have failed has the real data.
    private boolean mayFollowWrongCluster() {
        boolean otherIsAhead =
                facts.view().endpoints().stream()
                        .flatMap(at -> at.separate().stream())
                        .anyMatch(other -> other.revision() > facts.view().revision());
        return otherIsAhead
                || IntegrityRules.historyLost(facts).isPresent()
                || IntegrityRules.forked(facts).isPresent()
                || RedundancyRules.minorityOfHosts(facts).isPresent();
    }

    /// Returns the remedy for a running or interrupted operation, if there is one. A running or
    /// interrupted operation may have stopped the member or added the learner.
    private Optional<Remedy> operation() {
        if (facts.manager().operation().isPresent()) {
            return Optional.of(Subcommand.OPS_LIST.run().comment("an operation is in progress"));
        }
        // The daemon makes no diagnosis, and only refers to the status command.
        return facts.diagnosis()
                .remedy()
                .flatMap(remedy ->
                        remedy.without(step -> step.runs(Subcommand.CLUSTER_STATUS)).ifAny());
    }

    /// Returns whether a member is known to be down. A member that refuses Quorate's credentials is
    /// running.
    static boolean isDown(ClusterView view, MemberView seen) {
        return MemberStatus.of(view, Set.of()).stream()
                .filter(member -> member.id().equals(seen.member().id().toString()))
                .anyMatch(member ->
                        !member.responded()
                                && member.state() != MemberStatus.State.UNKNOWN
                                && MemberRemedies.refusal(view, member).isEmpty());
    }

    static boolean isAt(MemberView seen, URI url) {
        return seen.external().filter(at -> at.url().equals(url)).isPresent()
                || seen.member().clientUrls().contains(url.toString());
    }

    private boolean servesSeparateCluster(MemberView seen) {
        return facts.view().endpoints().stream()
                .anyMatch(at -> at.separate().isPresent() && isAt(seen, at.url()));
    }

    private Optional<HostSpec> hostOf(MemberView seen) {
        if (seen.host().isPresent()) {
            return hosts().stream()
                    .filter(host -> host.name().equals(seen.host().get().name()))
                    .findFirst();
        }
        Stream<URI> clients =
                MemberUrls.parse(seen.member().clientUrls())
                        .filter(url -> !MemberUrls.isLoopback(url));
        return Stream.concat(MemberUrls.parse(seen.member().peerUrls()), clients)
                .flatMap(url -> hostAt(url).stream())
                .findFirst();
    }

    private Optional<HostSpec> hostAt(URI url) {
        List<HostSpec> found =
                hosts().stream()
                        .filter(host -> host.address().equalsIgnoreCase(Endpoint.of(url).address()))
                        .toList();
        return found.size() == 1 ? Optional.of(found.getFirst()) : Optional.empty();
    }

    /// Returns the hosts on which Quorate can stop and start etcd.
    private List<HostSpec> hosts() {
        return access.restorableOnHosts() ? access.hosts() : List.of();
    }

    /// @param stop a sentence with a placeholder for the node
    private Remedy removeAfter(String stop, MemberView seen) {
        String node =
                MemberUrls.parse(seen.member().peerUrls())
                        .findFirst()
                        .map(url -> "node " + Urls.host(url))
                        .orElse("its node");
        return Remedy.check(stop.formatted(node))
                .then(command(Subcommand.MEMBER_REMOVE, seen.member().label()));
    }

    private Remedy promote(MemberView learner) {
        return command(Subcommand.MEMBER_PROMOTE, learner.member().label());
    }

    private Remedy add(HostSpec host) {
        return Subcommand.MEMBER_ADD
                .on(facts.name())
                .with(host.name())
                .comment("quarantines the node's data");
    }

    private Remedy command(Subcommand command, String member) {
        return command.on(facts.name()).with(member);
    }

    private Remedy runbook() {
        return Subcommand.DR_RUNBOOK.on(facts.name());
    }
}
