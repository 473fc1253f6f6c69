package dev.quorate.manager.observe;

import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.HostView.ExitCause;
import dev.quorate.manager.observe.Membership.Member;
import dev.quorate.manager.spec.value.MemberId;

import java.util.List;
import java.util.Optional;

/// Resolves hosts on which etcd's log names a different member than the member record.
///
/// The record can be stale. The member may have been replaced outside Quorate, another member's
/// data may have been copied there, or two volumes may be mounted in each other's place.
///
/// @param membership the member list, confirmed or not
record MemberRecordConflicts(List<Inspection> inspections, Optional<Membership> membership) {
    /// The result of inspecting one host.
    ///
    /// @param writer the member that wrote the data, if it is not the member in the member record
    record Inspection(HostView host, Optional<MemberId> writer) {
        Inspection(HostView host) {
            this(host, Optional.empty());
        }

        Inspection with(HostView other) {
            return new Inspection(other, writer);
        }

        private boolean carries(MemberId id) {
            return host.answered().filter(status -> status.member().equals(id)).isPresent()
                    || (writer.isEmpty()
                            && host.data() == Data.PRESENT
                            && host.dataOwner().flatMap(DataOwner::id).equals(Optional.of(id)));
        }
    }

    List<HostView> resolved() {
        return inspections.stream()
                .map(look ->
                        look.writer().map(writer -> resolved(look, writer)).orElse(look.host()))
                .toList();
    }

    private HostView resolved(Inspection look, MemberId writer) {
        var at = look.host();
        var recorded = at.dataOwner().flatMap(DataOwner::id);
        if (member(writer).filter(seen -> hasPlace(seen, at, recorded)).isPresent()) {
            return at.withMember(writer);
        }
        var own = inspections.stream().filter(other -> other.writer().equals(recorded)).findFirst();
        if (own.isPresent()) {
            return at.withMisplacedData(
                    "the data of member %s; this member's data is on host %s"
                            .formatted(writer, own.get().host().spec().name()));
        }
        var copy =
                inspections.stream()
                        .filter(other -> !other.host().spec().equals(at.spec()))
                        .anyMatch(other -> other.carries(writer));
        if (!copy && member(writer).isPresent()) {
            return at.withMisplacedData(
                    "the data of member %s, which belongs on another host".formatted(writer));
        }
        return copy || (!at.running() && membership.filter(Membership::confirmed).isPresent())
                ? at.withExitCause(
                        new ExitCause(
                                true, false, "the directory contains the data of member " + writer))
                : at;
    }

    private Optional<Member> member(MemberId id) {
        return membership.flatMap(list -> list.member(id));
    }

    /// Returns whether the member belongs on this host. Its peer URL may be spelled differently
    /// from the spec.
    private boolean hasPlace(Member member, HostView at, Optional<MemberId> recorded) {
        return member.peerUrls().contains(at.spec().peerUrl())
                || (recorded.flatMap(this::member).isEmpty()
                        && inspections.stream()
                                .map(look -> look.host().spec().peerUrl())
                                .noneMatch(member.peerUrls()::contains));
    }
}
