package dev.quorate.manager.observe;

import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// One host of the specification, as it is now.
///
/// @param reachable whether the host itself could be inspected; if not, `identity` and
///   `runningSince` say nothing, and `data` only whether it is there all the same
/// @param runningSince when the member's process started; empty when none runs
/// @param trouble what the member's log blames for its end, and whether its data is to blame; of a
///   host that could not be inspected, why
/// @param answer what its client endpoint said
/// @param signs what else it shows
public record HostView(
        HostSpec host,
        boolean reachable,
        Optional<DataOwner> identity,
        Optional<Instant> runningSince,
        Data data,
        Optional<Trouble> trouble,
        ProbeResult answer,
        Signs signs) {
    /// A host that shows nothing else.
    public HostView(
            HostSpec host,
            boolean reachable,
            Optional<DataOwner> identity,
            Optional<Instant> runningSince,
            Data data,
            Optional<Trouble> trouble,
            ProbeResult answer) {
        this(host, reachable, identity, runningSince, data, trouble, answer, Signs.NONE);
    }

    /// A host on which there is nothing, and nothing runs.
    public static HostView empty(HostSpec host) {
        return new HostView(
                host,
                true,
                Optional.empty(),
                Optional.empty(),
                Data.NONE,
                Optional.empty(),
                new ProbeResult.NoResponse("nothing runs"));
    }

    /// What tells a loss from what only looks like one, and a member from what it should be.
    ///
    /// @param logEnd the index of the last entry in the member's raft log, unless it has run for a
    ///   while
    /// @param otherVolume that the data directory is not on the volume on which the member joined,
    ///   in words; empty when that is not known
    /// @param drift how the running member's command line differs from what it should be, each
    ///   difference in words
    /// @param freeBytes what is free where its data lies; only where the member ended for want of
    ///   it
    /// @param readOnly that nothing can be changed where a member that does not run has its place
    public record Signs(
            OptionalLong logEnd,
            String otherVolume,
            List<String> drift,
            OptionalLong freeBytes,
            boolean readOnly) {
        public static final Signs NONE = new Signs(OptionalLong.empty(), "", List.of());

        public Signs(OptionalLong logEnd, String otherVolume, List<String> drift) {
            this(logEnd, otherVolume, drift, OptionalLong.empty(), false);
        }

        public Signs {
            drift = List.copyOf(drift);
        }
    }

    /// The state of a data directory.
    public enum Data {
        NONE,
        PRESENT,
        PARTIAL,
        UNREADABLE
    }

    /// Why a process ended, told by its last log lines.
    ///
    /// @param corrupt whether the data itself is damaged, so that a restart cannot help
    /// @param beforeData whether it ended before it could write any data: what is not there now was
    ///   never there
    /// @param text cause and evidence, one line
    public record Trouble(boolean corrupt, boolean beforeData, String text) {}

    /// The same host, with this to blame for the end of its member.
    public HostView blaming(Trouble cause) {
        return new HostView(
                host, reachable, identity, runningSince, data, Optional.of(cause), answer, signs);
    }

    /// The same host, where this is what its client endpoint said.
    public HostView answering(ProbeResult said) {
        return new HostView(host, reachable, identity, runningSince, data, trouble, said, signs);
    }

    /// The same host, whose record names a member that has been removed, with the one that has its
    /// place: it is still to be written down.
    HostView holding(MemberId another) {
        return new HostView(
                host,
                reachable,
                identity.map(recorded -> recorded.as(another)),
                runningSince,
                data,
                trouble,
                answer,
                signs);
    }

    /// The same host, where nothing is known of the data of the member whom the record names.
    HostView holdingOthers(String whose) {
        return new HostView(
                host,
                reachable,
                identity.map(recorded -> recorded.misplaced(whose)),
                runningSince,
                data,
                trouble,
                answer,
                signs);
    }

    /// In its first moments, on data that was deleted, or that cannot be read.
    public boolean runsWithoutData() {
        return running() && data != Data.PRESENT;
    }

    public boolean running() {
        return runningSince.isPresent();
    }

    /// Its disk does not answer, or is not for us to read. The host is there, and nothing is known
    /// to be lost.
    public boolean unreadable() {
        return !reachable && data == Data.UNREADABLE;
    }

    /// Why a host could not be inspected.
    public String whyUnseen() {
        return trouble.map(Trouble::text).orElse("its disk does not answer");
    }

    /// Nothing of any member is here.
    public boolean bare() {
        return reachable && identity.isEmpty() && data == Data.NONE && !running();
    }

    /// A new member may be placed: nobody else has its port.
    public boolean vacant() {
        return bare() && stranger().isEmpty();
    }

    /// Whether what a member leaves there can be set aside: not on a disk that cannot be read, nor
    /// on one that was mounted read-only, as after an error.
    public boolean clearable() {
        return data != Data.UNREADABLE && !signs.readOnly();
    }

    /// Whether the place can be the next member's once the one that has it is gone.
    public boolean reusable() {
        return stranger().isEmpty()
                && (bare()
                        || (reachable
                                && clearable()
                                && identity.filter(who -> !who.ofOthers()).isPresent()));
    }

    /// Who answers in the member's place.
    public Optional<ProbeResult.ForeignCluster> stranger() {
        return answer instanceof ProbeResult.ForeignCluster other
                ? Optional.of(other)
                : Optional.empty();
    }

    public Optional<ProbeResult.Answered> answered() {
        return answer instanceof ProbeResult.Answered said ? Optional.of(said) : Optional.empty();
    }
}
