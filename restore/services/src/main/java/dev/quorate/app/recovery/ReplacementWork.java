package dev.quorate.app.recovery;

import dev.quorate.app.restore.RestoreService;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.replace.DataReplacement;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.ClusterRecord.Request;
import dev.quorate.restore.RestorePlan;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The inputs of a replacement that has not begun.
///
/// @param choice the sources that an undo or a quorum recovery has compared
/// @param discards empty if no known write is lost
/// @param v2Loss says that keys of the v2 store are lost, whichever source is chosen
public record ReplacementWork(
        DataReplacement.Order order,
        RestoreService.Plan source,
        RecoverySourceSelector.Choice choice,
        Optional<Discards> discards,
        Optional<String> v2Loss) {
    /// Describes the acknowledged writes that are or may be lost.
    List<String> losses() {
        var losses = new ArrayList<String>();
        discards.ifPresent(lost -> losses.add(lost.description()));
        losses.addAll(choice.losses());
        return losses;
    }

    /// Returns whether the source has every write of its incarnation. An undo discards the writes
    /// of another one.
    boolean hasEveryWrite() {
        return choice.losses().isEmpty()
                && (discards.isEmpty() || request().kind() == Request.Kind.UNDO);
    }

    /// See [RecoverySourceSelector.Choice#after].
    ReplacementWork after(ReplacementWork earlier) {
        return new ReplacementWork(order, source, choice.after(earlier.choice()), discards, v2Loss);
    }

    /// Returns the outcome, if this is a quorum recovery.
    Optional<InPlaceResult.Recovered> recovered(Cluster cluster) {
        if (request().kind() != Request.Kind.RECOVERY) {
            return Optional.empty();
        }
        boolean mayHideEarlierLoss = !cluster.can(Capability.GUARD_HISTORY);
        return Optional.of(
                new InPlaceResult.Recovered(
                        sourceName(), withV2Loss(losses()), mayHideEarlierLoss));
    }

    List<String> withV2Loss(List<String> losses) {
        return Stream.concat(losses.stream(), v2Loss.stream()).toList();
    }

    String sourceName() {
        return choice.selected().orElseThrow().source().name();
    }

    Request request() {
        return order.request();
    }

    RestorePlan restore() {
        return source.restore();
    }

    EtcdVersion version() {
        return restore().options().version();
    }

    List<Placement> members() {
        return order.layout().request().placements();
    }
}
