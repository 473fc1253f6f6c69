package dev.quorate.app.revert;

import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.Remedy;
import dev.quorate.app.kube.ObjectPresenter;
import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.restore.kubernetes.revert.ObjectRevertPlan;
import dev.quorate.restore.kubernetes.revert.RevertStep;
import dev.quorate.restore.revert.ChangeSpan;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/// The plan or the result of a revert of Kubernetes objects.
///
/// @param window the changes to the selected objects; empty if there are none
/// @param writers the number of those changes for each field manager, without controllers
/// @param unattributed the changes that `--by` leaves out, because they have no writer
/// @param next the commands for what this one leaves out
public record KubeRevertResult(
        String cluster,
        String server,
        boolean dryRun,
        Optional<ChangeSpan> window,
        SortedMap<String, Long> writers,
        long changesWithoutWriter,
        long controllerChanges,
        List<Item> items,
        List<ObjectRevertPlan.Unattributed> unattributed,
        Remedy next) {
    /// One object.
    ///
    /// @param conflict the later work that the revert skips or overwrites
    /// @param changes from the live values to the reverted ones
    public record Item(
            @JsonUnwrapped ResourceKey key,
            RevertStep.Action action,
            boolean written,
            String detail,
            Optional<String> conflict,
            List<ObjectPresenter.FieldChange> changes,
            List<String> warnings) {
        /// Returns `RESOURCE/NAME`.
        public String object() {
            return key.qualifiedResource() + "/" + key.name();
        }
    }

    public long count(RevertStep.Action action) {
        return items.stream().filter(item -> item.action() == action).count();
    }

    public long conflicts() {
        return items.stream().filter(item -> item.conflict().isPresent()).count();
    }

    public long writes() {
        return items.stream().filter(item -> item.action().writes()).count();
    }

    public long written() {
        return items.stream().filter(Item::written).count();
    }

    /// Returns whether no object has failed, is kept, or differs from its earlier state.
    public boolean exact() {
        return count(RevertStep.Action.FAIL) + count(RevertStep.Action.KEEP) == 0
                && items.stream().allMatch(item -> item.warnings().isEmpty());
    }
}
