package dev.quorate.manager.observe;

import dev.quorate.manager.spec.value.MemberId;

import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The members of an adopted cluster as last observed. They let Quorate find the cluster after the
/// members behind the spec's endpoints were removed, and name them while the cluster is down.
///
/// @param seeds the endpoints in the spec at that time; the record does not apply to other ones
/// @param removed the endpoints of recently removed members, which may bootstrap a cluster of their
///   own
/// @param mostVoters the highest number of voters that the cluster has had
public record KnownMembers(
        int format,
        List<String> seeds,
        long clusterId,
        List<Member> members,
        List<Former> former,
        List<Removed> removed,
        Optional<Integer> mostVoters) {
    static final int FORMAT = 1;

    public static final KnownMembers NONE =
            new KnownMembers(
                    FORMAT, List.of(), 0, List.of(), List.of(), List.of(), Optional.empty());

    public KnownMembers {
        seeds = List.copyOf(seeds);
        members = List.copyOf(members);
        former = List.copyOf(former);
        removed = List.copyOf(removed);
    }

    /// The endpoint of a member that disappeared together with most others. Those may be the real
    /// cluster, and only briefly down.
    ///
    /// @param until the time after which the endpoint is no longer probed
    /// @param superseded whether a restore has left the member out, so that it is never the cluster
    public record Former(String endpoint, Instant until, boolean superseded) {}

    /// The endpoint of a removed member. It is probed until the given time, but never taken for the
    /// cluster.
    public record Removed(String endpoint, Instant until) {}

    /// @param endpoint the URL at which the member last responded; empty if it never has
    /// @param version the etcd version that the member last reported
    public record Member(
            String id,
            String name,
            List<String> peerUrls,
            Optional<String> endpoint,
            Optional<String> version) {
        public Member {
            peerUrls = List.copyOf(peerUrls);
        }
    }

    /// Returns the record after a restore has left out the members at some endpoints.
    public static KnownMembers without(List<URI> seeds, List<String> endpoints, Instant now) {
        var former =
                endpoints.stream()
                        .map(url -> new Former(url, now.plus(Duration.ofDays(30)), true))
                        .toList();
        return new KnownMembers(
                FORMAT,
                seeds.stream().map(URI::toString).toList(),
                0,
                List.of(),
                former,
                List.of(),
                Optional.empty());
    }

    /// Returns the endpoints of the former members of one kind.
    public Stream<String> former(boolean superseded) {
        return former.stream().filter(old -> old.superseded() == superseded).map(Former::endpoint);
    }

    /// Returns this record if it was made with these endpoints, and otherwise [#NONE].
    public KnownMembers ifFrom(List<URI> endpoints) {
        return seeds.equals(endpoints.stream().map(URI::toString).toList()) ? this : NONE;
    }

    Optional<Member> member(MemberId id) {
        return members.stream().filter(member -> member.id().equals(id.toString())).findFirst();
    }
}
