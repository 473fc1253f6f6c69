package dev.quorate.restore.simulation.history;

import dev.quorate.ErrorCode;
import dev.quorate.backup.history.LiveRevision;
import dev.quorate.backup.snapshot.AuthState;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.mvcc.RandomHistory;
import dev.quorate.restore.plan.Resolution;
import dev.quorate.restore.plan.RestorePoint;
import dev.quorate.restore.plan.RestorePointResolver;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.simulation.history.TargetHistory.Protection;
import dev.quorate.restore.simulation.history.TargetHistory.State;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/// Restores every kind of target from a [TargetHistory], and compares the result with the model.
///
/// - `keys`: the keys are those of the target, or the target is refused.
/// - `leases`: the lease of each key has its TTL.
/// - `users`: the users are those of the target. They may be older only if the plan says so.
/// - `refused`: a healthy history has no refusal.
/// - `candidates`: the revision of an ambiguous time is among the candidates.
/// - `false alarm`: the plan reports no loss of users if they never changed.
final class TargetSimulation {
    private static final int REVISIONS = 8;
    private static final int DELETED_KEYS = 4;

    private final TargetHistory history;
    private final Restores restores;
    private final RestorePointResolver resolver;

    private TargetSimulation(HistoryWorld world, TargetHistory history) throws Exception {
        this.history = history;
        restores = Restores.on(history.node, world.primary);
        var live = new LiveRevision(history.data.revision(), true, world.instant());
        resolver = restores.resolver(Optional.of(live));
    }

    /// Returns the first violation, followed by the history.
    static Optional<String> run(Path directory, long seed) throws Exception {
        var random = new Random(seed);
        Protection protection = Protection.values()[(int) (seed % Protection.values().length)];
        try (var world =
                new HistoryWorld(directory, seed, seed % 2 == 0, UnaryOperator.identity())) {
            var history = new TargetHistory(world, random, protection);
            history.play();
            var simulation = new TargetSimulation(world, history);
            for (var target : simulation.targets(random).entrySet()) {
                Optional<String> violation = simulation.check(target.getKey(), target.getValue());
                if (violation.isPresent()) {
                    return Optional.of(
                            "%s; seed %d (%s), %s target %s, expected %s%n%s"
                                    .formatted(
                                            violation.get(),
                                            seed,
                                            protection,
                                            target.getKey().kind(),
                                            target.getKey().requested(),
                                            target.getValue(),
                                            world.trace()));
                }
            }
            return Optional.empty();
        }
    }

    /// Returns targets of every kind, each with the state that it names.
    private Map<RestoreTarget, State> targets(Random random) {
        var targets = new LinkedHashMap<RestoreTarget, State>();
        targets.put(new RestoreTarget.Latest(), history.present());
        targets.put(new RestoreTarget.Newest(), history.present());
        history.byTime.forEach(
                (time, state) -> targets.put(new RestoreTarget.Time(time, time.toString()), state));
        history.byBackup.forEach((id, state) -> targets.put(new RestoreTarget.Snapshot(id), state));
        for (int i = 0; i < REVISIONS; i++) {
            long revision = random.nextLong(2, history.data.revision() + 1);
            targets.put(new RestoreTarget.Revision(revision), history.stateAt(revision));
        }
        var lastDeletions = new TreeMap<String, Long>();
        for (RandomHistory.Change change : history.data.changes()) {
            if (change.deleted()) {
                lastDeletions.put(change.key(), change.main());
            }
        }
        for (var deletion : lastDeletions.entrySet().stream().limit(DELETED_KEYS).toList()) {
            targets.put(
                    new RestoreTarget.BeforeDelete(
                            deletion.getKey().getBytes(StandardCharsets.UTF_8), Optional.empty()),
                    history.stateAt(deletion.getValue() - 1));
        }
        return targets;
    }

    private Optional<String> check(RestoreTarget target, State expected) throws Exception {
        return switch (resolver.requireUsers(resolver.resolve(target))) {
            case Resolution.Chosen(var point) ->
                    restores.rebuild(point, file -> compare(file, point, expected));
            case Resolution.Unreachable refusal when history.protection == Protection.HEALTHY ->
                    Optional.of("refused: " + refusal.problem());
            case Resolution.Unreachable refusal -> checkCandidates(refusal, expected);
        };
    }

    private static Optional<String> checkCandidates(
            Resolution.Unreachable refusal, State expected) {
        boolean missed =
                refusal.code() == ErrorCode.TIME_AMBIGUOUS
                        && (expected.revision() < refusal.before().orElseThrow().revision()
                                || expected.revision() > refusal.after().orElseThrow().revision());
        return missed ? Optional.of("candidates: " + refusal.problem()) : Optional.empty();
    }

    private Optional<String> compare(SnapshotFile file, RestorePoint point, State expected)
            throws IOException {
        if (!new Restores.Restored(expected.revision(), Restores.keys(file), false)
                .equalsStateOf(history.data)) {
            return Optional.of("keys: restored revision " + point.revision());
        }
        var ttls = new HashMap<Long, Long>();
        file.forEachLease(lease -> ttls.put(lease.id(), lease.ttlSeconds()));
        for (RandomHistory.Change put : history.data.keysAt(expected.revision())) {
            if (put.lease() != 0
                    && ttls.getOrDefault(put.lease(), 0L) != ModelAccounts.ttl(put.lease())) {
                return Optional.of(
                        "leases: %d has the TTL %s".formatted(put.lease(), ttls.get(put.lease())));
            }
        }
        return compareUsers(file.auth(), point.users().loss(), expected);
    }

    private Optional<String> compareUsers(
            AuthState restored, Optional<String> loss, State expected) {
        if (loss.isPresent() && history.present().users() == 1) {
            return Optional.of("false alarm: " + loss.get());
        }
        List<String> names = restored.users().stream().map(AuthState.User::name).toList();
        boolean same = names.equals(List.of(ModelAccounts.userAt(expected.users())));
        boolean announced = restored.revision() < expected.users() && loss.isPresent();
        return same || announced ? Optional.empty() : Optional.of("users: restored " + names);
    }
}
