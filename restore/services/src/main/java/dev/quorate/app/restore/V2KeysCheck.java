package dev.quorate.app.restore;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.manager.control.V2Keys;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.Request;

import java.util.Optional;

/// Decides what a replacement of a cluster's data does about [V2Keys]. The new members never get
/// them, whatever the source is.
///
/// @param version the etcd version that the members last ran
public record V2KeysCheck(V2Keys keys, ClusterRecord record, EtcdVersion version) {
    private static final String PLACE = "the old members' data, in DATA_DIR/quarantine-*";

    /// @throws OperatorException [ErrorCode#UNSAFE] if v2 keys would be lost
    public void requireNoLoss(Request request) {
        Optional<Problem> problem = problem(request);
        if (problem.isPresent()) {
            throw ErrorCode.UNSAFE.error(
                    "cannot replace the data of cluster \"%s\": %s; no restore, undo or recovery includes v2 keys"
                            .formatted(record.name(), problem.get()),
                    Remedy.check(
                                    "export the v2 keys, or accept that they remain only in %s; then run:"
                                            .formatted(PLACE))
                            .then(Remedy.repeat().overriding(SafetyCheck.V2_KEYS)));
        }
    }

    /// Returns the sentences for the data loss in a plan or a result, if v2 keys are lost.
    public Optional<String> loss(Request request) {
        return problem(request)
                .map(_ ->
                        "The keys in the v2 store are not restored. They remain only in %s."
                                .formatted(PLACE));
    }

    /// Returns the note for a cluster that may have v2 keys, and never answered the probe.
    public Optional<String> unchecked() {
        if (!version.hasV2Store() || restoring() || keys.checked(record.incarnation())) {
            return Optional.empty();
        }
        return Optional.of(
                "Quorate could not check for keys in the v2 store. If etcd runs with --enable-v2, they remain only in %s."
                        .formatted(PLACE));
    }

    /// Describes the v2 keys that the request would lose, if any. The data from before the last
    /// restore counts if it is the source, or may still be in place.
    private Optional<Problem> problem(Request request) {
        Optional<String> current = keys.in(record.incarnation());
        if (current.isPresent()) {
            return Optional.of(new Problem("it has " + current.get()));
        }
        if (request.kind() != Request.Kind.UNDO && !restoring()) {
            return Optional.empty();
        }
        return record.inPlace()
                .flatMap(last -> keys.in(last.previous().incarnation()))
                .map(finding -> "before the last restore, it had " + finding)
                .map(Problem::new);
    }

    private boolean restoring() {
        return record.state() == ClusterRecord.State.RESTORING;
    }
}
