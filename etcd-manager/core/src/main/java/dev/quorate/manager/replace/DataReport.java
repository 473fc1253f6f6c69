package dev.quorate.manager.replace;

import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// The copies of a cluster's data that the hosts of a [InPlaceDriver] have now.
///
/// @param hosts one entry for each host, with the data that is in place there
/// @param quarantined the data that earlier replacements have quarantined, oldest first on each
///   host
/// @param staged the incarnation that is staged on a host, by host name
public record DataReport(
        List<Copy> hosts, List<Copy> quarantined, Map<String, Incarnation> staged) {
    /// The progress of one member.

    public enum Stage {
        /// The host cannot be inspected.
        UNKNOWN,
        /// The host has no member of this cluster.
        EMPTY,
        /// The member has never been started.
        PLACED,
        /// The member has been started, and so may have served clients.
        STARTED,
        /// The last phase of the replacement is complete on this host.
        FINISHED
    }

    /// The condition of a member's data.
    public enum Data {
        MISSING,
        CORRUPT,
        INTACT
    }

    /// The state of the process on a host.
    public enum Activity {
        STOPPED,
        /// Something runs that must be stopped before the data is replaced.
        RUNNING,
        /// The member runs and is part of a quorum.
        SERVING;

        public static Activity of(boolean serving, boolean running) {
            if (serving) {
                return SERVING;
            }
            return running ? RUNNING : STOPPED;
        }
    }

    /// One member's data.
    ///
    /// @param incarnation `NONE` if the stage is `UNKNOWN` or `EMPTY`
    /// @param quarantine the name of its quarantine directory; empty for the data that is in place
    public record Copy(
            String host,
            String member,
            Optional<MemberId> id,
            Incarnation incarnation,
            Stage stage,
            Data data,
            Activity activity,
            Optional<String> quarantine) {
        /// Returns the entry of a host that has no known member.
        public static Copy none(String host, Stage stage, Activity activity) {
            return new Copy(
                    host,
                    "",
                    Optional.empty(),
                    Incarnation.NONE,
                    stage,
                    Data.MISSING,
                    activity,
                    Optional.empty());
        }

        boolean started() {
            return stage == Stage.STARTED || stage == Stage.FINISHED;
        }

        boolean has(Incarnation wanted) {
            return incarnation.equals(wanted) && data == Data.INTACT;
        }
    }

    /// Returns a host's entry. A host that the target does not have is `UNKNOWN`.
    public Copy on(String host) {
        return hosts.stream()
                .filter(copy -> copy.host().equals(host))
                .findFirst()
                .orElse(Copy.none(host, Stage.UNKNOWN, Activity.STOPPED));
    }

    /// Returns the best copy of an incarnation on each host: the one in place, or else the one that
    /// was quarantined last.
    public List<Copy> copiesOf(Incarnation incarnation) {
        var byHost = new LinkedHashMap<String, Copy>();
        Stream.concat(quarantined.stream(), hosts.stream())
                .filter(copy -> copy.incarnation().equals(incarnation))
                .forEach(copy -> byHost.put(copy.host(), copy));
        return hosts.stream().flatMap(at -> Stream.ofNullable(byHost.get(at.host()))).toList();
    }

    /// Returns whether any member of an incarnation is running.
    public boolean runs(Incarnation incarnation) {
        return hosts.stream()
                .anyMatch(at ->
                        at.incarnation().equals(incarnation) && at.activity() != Activity.STOPPED);
    }

    /// Returns the hosts of a replacement that have its data neither staged nor in place.
    public List<Placement> unstaged(Intent.Restore request) {
        return request.placements().stream()
                .filter(at -> !on(at.host()).has(request.incarnation()))
                .filter(at -> !request.incarnation().equals(staged.get(at.host())))
                .toList();
    }
}
