package dev.quorate.manager.observe;

import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.MemberList;
import dev.quorate.manager.etcd.MemberList.EtcdMember;
import dev.quorate.manager.observe.Membership.Member;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.spec.value.MemberId;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// Reads the member list of a managed cluster, and detects a split brain.
record MemberLists(Probes etcd) {
    private static final Logger LOG = LoggerFactory.getLogger(MemberLists.class);

    /// Fetches the member list, preferably from a member that serves linearizable reads. Otherwise
    /// the list is unconfirmed.
    Optional<Membership> read(List<HostView> seen, Duration deadline) throws InterruptedException {
        var responding =
                seen.stream()
                        .filter(at -> at.answered().map(status -> !status.learner()).orElse(false))
                        .sorted(
                                Comparator.comparing(at ->
                                        at.answered()
                                                .map(status -> !status.linearizable())
                                                .orElse(true)))
                        .toList();
        for (var at : responding) {
            var confirmed = at.answered().map(Answered::linearizable).orElse(false);
            try {
                var list = etcd.members(Observer.endpoint(at.spec()), confirmed, deadline);
                return Optional.of(
                        membership(list, confirmed ? split(at, list, responding, deadline) : ""));
            } catch (EtcdException silent) {
                LOG.debug("cannot get the member list from {}", at.name(), silent);
            }
        }
        return Optional.empty();
    }

    /// Detects a second quorum, as after `--force-new-cluster` on one member while the others keep
    /// running. Both clusters have the same IDs and certificates, and differ only in their leaders
    /// and member lists.
    ///
    /// @param list the member list reported by `first`
    private String split(
            HostView first, MemberList list, List<HostView> responding, Duration deadline)
            throws InterruptedException {
        for (var at : responding) {
            boolean otherQuorum =
                    at.answered()
                            .filter(Answered::linearizable)
                            .filter(status ->
                                    !status.leader()
                                            .equals(first.answered().flatMap(Answered::leader)))
                            .isPresent();
            if (!otherQuorum) {
                continue;
            }
            try {
                var other = etcd.members(Observer.endpoint(at.spec()), true, deadline);
                // A membership change between the two requests is not a split.
                if (!ids(other).equals(ids(list))
                        && !ids(etcd.members(Observer.endpoint(first.spec()), true, deadline))
                                .equals(ids(other))) {
                    return "%s; %s".formatted(describe(first, list), describe(at, other));
                }
            } catch (EtcdException silent) {
                LOG.debug("cannot get the member list from {}", at.name(), silent);
            }
        }
        return "";
    }

    private static Set<MemberId> ids(MemberList list) {
        return list.members().stream().map(EtcdMember::id).collect(Collectors.toSet());
    }

    private static String describe(HostView at, MemberList list) {
        return "%s lists the members %s"
                .formatted(
                        at.dataOwner().map(DataOwner::member).orElse(at.name()),
                        list.members().stream()
                                .map(member -> member(member).label())
                                .collect(Collectors.joining(", ")));
    }

    static Membership membership(MemberList list, String split) {
        return new Membership(
                list.clusterId(),
                list.raftTerm(),
                list.confirmed(),
                list.members().stream().map(MemberLists::member).toList(),
                split);
    }

    private static Member member(EtcdMember member) {
        return new Member(
                member.id(),
                member.name(),
                member.peerUrls(),
                member.clientUrls(),
                member.learner());
    }
}
