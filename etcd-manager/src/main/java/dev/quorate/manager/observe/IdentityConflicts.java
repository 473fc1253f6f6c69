package dev.quorate.manager.observe;

import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.HostView.Trouble;
import dev.quorate.manager.observe.Membership.Member;
import dev.quorate.manager.spec.value.MemberId;

import java.util.List;
import java.util.Optional;

/// What follows where etcd's log names another member than the record beside the data directory.
///
/// The record only remembers. Another hand may have removed its member and added one in its place,
/// or have copied another's data there; or two volumes are mounted in each other's place.
///
/// @param membership as members tell it, confirmed or not
record IdentityConflicts(List<Look> looks, Optional<Membership> membership) {
    /// A host as it was looked at.
    ///
    /// @param writer whose data it has, where that is not the member whom its record names
    record Look(HostView at, Optional<MemberId> writer) {
        Look(HostView at) {
            this(at, Optional.empty());
        }

        Look with(HostView other) {
            return new Look(other, writer);
        }

        private boolean carries(MemberId id) {
            return at.answered().filter(said -> said.member().equals(id)).isPresent()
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
                    "the data of member %s; its own is on host %s"
                            .formatted(writer, own.get().at().host().name()));
        }
        var copy =
                looks.stream()
                        .filter(other -> !other.at().host().equals(at.host()))
                        .anyMatch(other -> other.carries(writer));
        if (!copy && member(writer).isPresent()) {
            return at.holdingOthers(
                    "the data of member %s, whose place is another".formatted(writer));
        }
        return copy || (!at.running() && membership.filter(Membership::confirmed).isPresent())
                ? at.blaming(
                        new Trouble(true, false, "what is there is the data of member " + writer))
                : at;
    }

    private Optional<Member> member(MemberId id) {
        return membership.flatMap(list -> list.member(id));
    }

    /// By its peer URL, which somebody may have written otherwise than the specification does.
    private boolean hasPlace(Member member, HostView at, Optional<MemberId> recorded) {
        return member.peerUrls().contains(at.host().peerUrl())
                || (recorded.flatMap(this::member).isEmpty()
                        && looks.stream()
                                .map(look -> look.at().host().peerUrl())
                                .noneMatch(member.peerUrls()::contains));
    }
}
