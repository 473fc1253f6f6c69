package dev.quorate.restore.drill;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.Text;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.V2Keys;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The result of the last preflight of an in-place restore, kept in the state directory for status.
/// It never affects a cluster's health.
///
/// @param spec identifies the spec and the incarnation that were checked. A result for others is
///   ignored.
/// @param configured false for an installation that only backs up. The first entry of `missing`
///   then says why Quorate cannot restore it in place.
/// @param notChecked the checks that were left out, because they are not read-only or had no result
public record RestoreReadiness(
        int format,
        Instant at,
        String spec,
        boolean configured,
        List<Missing> missing,
        List<String> notChecked) {
    public static final int FORMAT = 1;

    /// These failures concern one command, and not the installation.
    private static final Set<Failure> NO_PREREQUISITES =
            Set.of(Failure.BUSY, Failure.INTERRUPTED, Failure.BAD_INPUT, Failure.WRONG_KEY);

    public RestoreReadiness {
        missing = List.copyOf(missing);
        notChecked = List.copyOf(notChecked);
    }

    /// A prerequisite that is not met.
    ///
    /// @param readOnly whether a read-only check has found it
    public record Missing(String problem, Remedy next, boolean readOnly) {
        /// Returns the first line of a refusal.
        public static String summary(OperatorException refusal) {
            return Text.printable(
                    refusal.problem().lines().findFirst().orElse("").replaceFirst(":$", ""));
        }

        String text() {
            return readOnly ? problem : problem + " (found by a manual drill)";
        }
    }

    public boolean ready() {
        return missing.isEmpty();
    }

    /// Returns `ready`, `not ready` or `not set up`.
    public String verdict() {
        if (!configured) {
            return "not set up";
        }
        return ready() ? "ready" : "not ready";
    }

    /// Returns the text that follows the verdict: the missing prerequisites and the checks left
    /// out.
    public String details() {
        String text = "";
        if (!ready()) {
            text = missing.stream().map(Missing::text).collect(Collectors.joining("; ", ": ", ""));
        }
        if (!notChecked.isEmpty()) {
            text += "; not checked: " + String.join(", ", notChecked);
        }
        return text;
    }

    /// Returns the result to show. The [V2Keys] are not stored with it, because they are checked
    /// more often.
    public RestoreReadiness withV2Keys(StoredClusterState state) throws IOException {
        if (!configured || V2Keys.current(state).isEmpty()) {
            return this;
        }
        var keys =
                new Missing(
                        "the v2 keys would be lost, so it needs --override " + SafetyCheck.V2_KEYS,
                        Remedy.NONE,
                        true);
        return new RestoreReadiness(
                format,
                at,
                spec,
                configured,
                Stream.concat(missing.stream(), Stream.of(keys)).toList(),
                notChecked);
    }

    /// Adds the earlier findings of the checks that a read-only preflight cannot repeat.
    public RestoreReadiness keepingUnchecked(RestoreReadiness earlier) {
        Stream<Missing> unchecked = earlier.missing.stream().filter(found -> !found.readOnly());
        return new RestoreReadiness(
                format,
                at,
                spec,
                configured,
                Stream.concat(missing.stream(), unchecked).toList(),
                notChecked);
    }

    /// Returns the result with a problem that has appeared since the check. A result that is not
    /// `ready` is kept.
    public RestoreReadiness refutedBy(String problem, Instant now) {
        if (!ready()) {
            return this;
        }
        return new RestoreReadiness(
                format,
                now,
                spec,
                configured,
                List.of(new Missing(problem, Remedy.NONE, true)),
                notChecked);
    }

    /// Corrects the stored result after a restore or a dry run was refused, and returns the
    /// refusal.
    public static OperatorException recordRefusal(Cluster cluster, OperatorException refusal) {
        if (!NO_PREREQUISITES.contains(refusal.failure())) {
            correct(cluster, List.of(new Missing(Missing.summary(refusal), Remedy.NONE, true)));
        }
        return refusal;
    }

    /// Corrects the stored result after a restore or a dry run has passed every check.
    public static void recordReady(Cluster cluster) {
        correct(cluster, List.of());
    }

    private static void correct(Cluster cluster, List<Missing> found) {
        try {
            Optional<RestoreReadiness> last =
                    read(cluster.state()).filter(RestoreReadiness::configured);
            if (last.isPresent() && !last.get().missing.equals(found)) {
                new RestoreReadiness(
                                FORMAT,
                                cluster.clock().instant(),
                                last.get().spec,
                                true,
                                found,
                                List.of())
                        .write(cluster.state());
            }
        } catch (IOException | OperatorException _) {
            // Status shows the age of the older result, and the restore does not depend on it.
        }
    }

    public void write(StoredClusterState state) throws IOException {
        file(state).write(this);
    }

    /// Returns the current value for [#spec].
    public static String subjectOf(StoredClusterState state) throws IOException {
        return state.specDigest() + " " + state.record().incarnation();
    }

    /// Reads the result for the current spec.
    public static Optional<RestoreReadiness> read(StoredClusterState state) throws IOException {
        Optional<RestoreReadiness> last = file(state).readIfValid();
        if (last.isPresent() && !last.get().spec.equals(subjectOf(state))) {
            return Optional.empty();
        }
        return last;
    }

    private static StateRecord<RestoreReadiness> file(StoredClusterState state) {
        return state.record("preflight.json", RestoreReadiness.class);
    }
}
