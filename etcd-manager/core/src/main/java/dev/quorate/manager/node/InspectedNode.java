package dev.quorate.manager.node;

import dev.quorate.Text;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.MemberFailure;
import dev.quorate.manager.node.NodeRecords.Served;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.ExitCause;
import dev.quorate.manager.observe.HostViews;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.NodeView;
import dev.quorate.manager.observe.NodeView.Activity;
import dev.quorate.manager.observe.NodeView.Separate;
import dev.quorate.manager.observe.ProbeResult;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// Decides what the facts from a node say about its member.
///
/// @param api the cluster according to etcd's API
/// @param before the node's record
record InspectedNode(
        HostSpec host,
        NodeFacts facts,
        ClusterView api,
        Optional<Served> before,
        Optional<Separate> separate) {
    static ProbeResult probeOf(Optional<MemberView> member) {
        return member.flatMap(MemberView::answered)
                .map(ProbeResult.class::cast)
                .orElse(new ProbeResult.NoResponse("the member does not respond"));
    }

    /// @param obsolete the last result of [#obsoleteLog]
    HostView view(
            MemberFailure failure,
            NodeView.Obstacles obstacles,
            Optional<MemberId> obsolete,
            Instant now) {
        NodeFacts.Settings settings = facts.settings();
        var contents =
                new NodeView.Contents(
                        recorded().isPresent(),
                        emptied(),
                        obsolete.isPresent() && obsolete.equals(idInLog()),
                        facts.log().blank(),
                        reachedIndex(),
                        separate,
                        failure);
        var node =
                new NodeView(
                        settings.member(),
                        settings.peerUrl(),
                        Optional.of(settings.setup()),
                        facts.service().activity(),
                        contents,
                        obstacles,
                        facts.pod());
        var diagnostics =
                new HostView.Diagnostics(
                        OptionalLong.empty(),
                        missingMount(),
                        List.of(),
                        node.unread()
                                ? OptionalLong.empty()
                                : OptionalLong.of(facts.storage().freeBytes()),
                        !facts.storage().writable(),
                        0,
                        Optional.empty(),
                        List.of(),
                        facts.examinableFiles(),
                        Optional.of(node));
        return new HostView(
                host,
                true,
                Optional.of(dataOwner()),
                runningSince(now),
                facts.storage().data(),
                exitCause(failure),
                probeOf(member()),
                diagnostics);
    }

    /// Returns the node's new record, if its member serves from its own data.
    Optional<Served> served() {
        if (!hasMembersLog()) {
            return Optional.empty();
        }
        return member().flatMap(MemberView::answered)
                .filter(status -> status.linearizable() || status.learner())
                .map(status ->
                        new Served(
                                status.member(),
                                facts.settings().peerUrl(),
                                facts.storage().mounts(),
                                status.appliedIndex()));
    }

    /// Returns the member ID in a log on which Quorate must not start etcd.
    Optional<MemberId> obsoleteLog() {
        return hasMembersLog() && !emptied() ? Optional.empty() : idInLog();
    }

    private Optional<MemberId> idInLog() {
        return facts.log().writer().map(HostFacts.Writer::member);
    }

    private Optional<MemberView> member() {
        return api.memberAt(facts.settings().peerUrl());
    }

    private Optional<MemberId> memberId() {
        return member().map(seen -> seen.member().id());
    }

    private Optional<Served> recorded() {
        return before.filter(served -> memberId().equals(Optional.of(served.member())));
    }

    /// Returns the member that has written the log. Member IDs repeat between clusters, so the log
    /// of another cluster counts as that of no member.
    private Optional<MemberId> writer() {
        Optional<HostFacts.Writer> writer = facts.log().writer();
        if (writer.isPresent()
                && api.membership().isPresent()
                && writer.get().clusterId() != api.membership().get().clusterId()) {
            return Optional.of(MemberId.NONE);
        }
        return writer.map(HostFacts.Writer::member);
    }

    private boolean hasMembersLog() {
        return writer().isPresent() && writer().equals(memberId());
    }

    private DataOwner dataOwner() {
        String owner =
                facts.log()
                        .writer()
                        .map(log ->
                                "member %s of cluster %016x"
                                        .formatted(log.member(), log.clusterId()))
                        .orElse("no readable log");
        return new DataOwner(
                true,
                owner,
                Incarnation.NONE,
                facts.settings().member(),
                writer(),
                DataOwner.Stage.JOINED);
    }

    /// Returns when etcd started, or empty if it is not running. Between two rounds of a crash
    /// loop, etcd counts as running.
    private Optional<Instant> runningSince(Instant now) {
        Optional<Instant> started = facts.service().processAge().map(now::minus);
        if (started.isEmpty() && facts.service().activity() == Activity.RUNNING) {
            return Optional.of(Instant.EPOCH);
        }
        return started;
    }

    /// Returns whether the member has lost its data and bootstrapped again. On an empty directory,
    /// etcd bootstraps again, often with the same IDs. Such data is behind the index that the
    /// member had applied. So is restored data, but a restore is the owner's decision.
    private boolean emptied() {
        if (recorded().isEmpty() || facts.log().restored() || served().isPresent()) {
            return false;
        }
        long applied = recorded().get().appliedIndex();
        if (separate.isPresent()) {
            return separate.get().members() == 1 && separate.get().appliedIndex() < applied;
        }
        if (writer().isEmpty() || facts.log().committedIndex() >= applied) {
            return false;
        }
        return !hasMembersLog() || facts.log().lastIndex().orElse(Long.MAX_VALUE) < applied;
    }

    /// Returns the highest index that the member is known to have applied. The end of the log does
    /// not count, because its last entries may never have been committed.
    private long reachedIndex() {
        long committed = facts.log().committedIndex();
        boolean sameLog =
                before.isPresent() && idInLog().equals(Optional.of(before.get().member()));
        if (sameLog && !facts.log().restored() && !emptied()) {
            return Math.max(committed, before.get().appliedIndex());
        }
        return committed;
    }

    private String missingMount() {
        List<String> mounts = facts.storage().mounts();
        if (before.isEmpty() || before.get().mounts().equals(mounts) || served().isPresent()) {
            return "";
        }
        return Text.printable(
                "the data was on the mount %s, but is now on %s"
                        .formatted(
                                String.join(" and ", before.get().mounts()),
                                String.join(" and ", mounts)));
    }

    private Optional<ExitCause> exitCause(MemberFailure failure) {
        if (emptied()) {
            return Optional.of(
                    new ExitCause(
                            true,
                            false,
                            "etcd has created new data, which is behind what the member had"
                                    + " applied"));
        }
        if (served().isPresent()) {
            return Optional.empty();
        }
        // The output may be from the learner's predecessor, or from a restore that the owner has
        // begun.
        boolean learner = member().filter(seen -> seen.member().learner()).isPresent();
        if (learner
                || (facts.log().restored() && failure.cause() == MemberFailure.Cause.ROLLED_BACK)) {
            return Optional.empty();
        }
        return HostViews.exitCause(failure);
    }
}
