package dev.quorate.manager.observe;

import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.HostView.Trouble;
import dev.quorate.manager.observe.Membership.Member;
import dev.quorate.manager.spec.value.MemberId;

import java.util.List;
import java.util.Optional;

/// Resolves hosts on which etcd's log names a different member than the identity record.
///
/// The record can be stale. The member may have been replaced outside Quorate, another member's
/// data may have been copied there, or two volumes may be mounted in each other's place.
///
/// @param membership the member list, confirmed or not
record IdentityConflicts(List<Look> looks, Optional<Membership> membership) {
    /// The result of inspecting one host.
    ///
    /// @param writer the member that wrote the data, if it is not the member in the identity record
    record Look(HostView at, Optional<MemberId> writer) {
        Look(HostView at) {
            this(at, Optional.empty());
        }

        Look with(HostView other) {
            return new Look(other, writer);
        }

        private boolean carries(MemberId id) {
            return at.answered().filter(status -> status.member().equals(id)).isPresent()
                    || (writer.isEmpty()
                            && at.data() == Data.PRESENT
                            && at.identity().flatMap(DataOwner::id).equals(Optional.of(id)));
        }
    }

    List<HostView> resolved() {
        return looks.stream()
                .map(look -> look.writer().map(writer -> resolved(look, writer)).orElse(look.at()))
                .toList();
    }

    private HostView resolved(Look look, MemberId writer) {
        var at = look.at();
        var recorded = at.identity().flatMap(DataOwner::id);
        if (member(writer).filter(seen -> hasPlace(seen, at, recorded)).isPresent()) {
            return at.holding(writer);
        }
        var own = looks.stream().filter(other -> other.writer().equals(recorded)).findFirst();
        if (own.isPresent()) {
            return at.holdingOthers(
                    "the data of member %s; this member's data is on host %s"
                            .formatted(writer, own.get().at().host().name()));
        }
        var copy =
                looks.stream()
                        .filter(other -> !other.at().host().equals(at.host()))
                        .anyMatch(other -> other.carries(writer));
        if (!copy && member(writer).isPresent()) {
            return at.holdingOthers(
                    "the data of member %s, which belongs on another host".formatted(writer));
        }
        return copy || (!at.running() && membership.filter(Membership::confirmed).isPresent())
                ? at.blaming(
                        new Trouble(
                                true, false, "the directory contains the data of member " + writer))
                : at;
    }

    private Optional<Member> member(MemberId id) {
        return membership.flatMap(list -> list.member(id));
    }

    /// Returns whether the member belongs on this host. Its peer URL may be spelled differently
    /// from the spec.
    private boolean hasPlace(Member member, HostView at, Optional<MemberId> recorded) {
        return member.peerUrls().contains(at.host().peerUrl())
                || (recorded.flatMap(this::member).isEmpty()
                        && looks.stream()
                                .map(look -> look.at().host().peerUrl())
                                .noneMatch(member.peerUrls()::contains));
    }
}
