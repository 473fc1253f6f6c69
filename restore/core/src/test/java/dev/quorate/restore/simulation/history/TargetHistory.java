package dev.quorate.restore.simulation.history;

import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.snapshot.mvcc.SmallEtcd;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;

/// Plays a seeded history on one cluster with the real archiver and backups. It notes what the
/// cluster held at each moment, without reading anything that Quorate has stored.
final class TargetHistory {
    private static final int STEPS = 24;
    private static final int LEASES = 30;
    private static final Duration USERS_POLL = Duration.ofSeconds(30);

    /// How the cluster is backed up.
    enum Protection {
        /// The daemon always runs, so no target may be refused.
        HEALTHY,
        /// The daemon stops and starts, and etcd compacts meanwhile.
        OUTAGES,
        /// There are only snapshots.
        CRON
    }

    private enum Step {
        WRITE,
        CHANGE_USERS,
        DELETE_MOST,
        BACK_UP,
        COMPACT,
        STOP_OR_START
    }

    private static final List<Step> CHOICES =
            List.of(
                    Step.WRITE,
                    Step.WRITE,
                    Step.WRITE,
                    Step.WRITE,
                    Step.CHANGE_USERS,
                    Step.CHANGE_USERS,
                    Step.DELETE_MOST,
                    Step.BACK_UP,
                    Step.BACK_UP,
                    Step.COMPACT,
                    Step.STOP_OR_START,
                    Step.STOP_OR_START);

    /// The keys and the users of the cluster, each as its revision.
    record State(long revision, long users) {}

    final Protection protection;
    final SmallEtcd data;
    final Node node;
    final Map<Instant, State> byTime = new LinkedHashMap<>();
    final Map<String, State> byBackup = new LinkedHashMap<>();

    /// The users of each revision at its last moment.
    private final Map<Long, Long> lastUsers = new HashMap<>();

    private final HistoryWorld world;
    private final Random random;
    private final ModelAccounts accounts = new ModelAccounts();
    private Instant usersPollDue = Instant.MIN;

    TargetHistory(HistoryWorld world, Random random, Protection protection) throws IOException {
        this.world = world;
        this.random = random;
        this.protection = protection;
        data = new SmallEtcd(new Random(random.nextLong()), LEASES);
        node = world.add(data, world.newState);
        node.etcd.accounts = Optional.of(accounts);
    }

    State stateAt(long revision) {
        return new State(revision, Objects.requireNonNull(lastUsers.get(revision)));
    }

    State present() {
        return new State(data.revision(), accounts.revision());
    }

    /// Plays the history, which ends with everything in the store.
    void play() throws Exception {
        write(20);
        backUp();
        if (protection != Protection.CRON) {
            startDaemon();
        }
        for (int i = 0; i < STEPS; i++) {
            pause();
            take(CHOICES.get(random.nextInt(CHOICES.size())));
        }
        pause();
        if (protection == Protection.CRON) {
            backUp();
        } else {
            startDaemon();
            pass(USERS_POLL);
        }
    }

    private void take(Step step) throws Exception {
        world.log("%s %s at %s".formatted(world.instant(), step, present()));
        switch (step) {
            case WRITE -> write(1 + random.nextInt(8));
            case CHANGE_USERS -> {
                accounts.replaceUser();
                changed();
            }
            case DELETE_MOST -> deleteMost();
            case BACK_UP -> backUp();
            case COMPACT -> node.compact();
            case STOP_OR_START -> stopOrStart();
        }
    }

    private void write(int revisions) throws Exception {
        for (int i = 0; i < revisions; i++) {
            pass(Duration.ofMillis(random.nextInt(1500)));
            node.write(1);
            changed();
        }
    }

    private void deleteMost() throws Exception {
        if (data.keys() > 2) {
            data.deleteAllBut(world.instant(), 2);
            changed();
        }
    }

    private void changed() throws Exception {
        lastUsers.put(data.revision(), accounts.revision());
        if (node.daemon().isPresent()) {
            node.daemon().get().catchUp();
        }
    }

    private void backUp() throws Exception {
        Manifest backup = node.backUp();
        byBackup.put(backup.id().toString(), present());
    }

    private void stopOrStart() throws Exception {
        if (protection != Protection.OUTAGES) {
            return;
        }
        if (node.daemon().isPresent()) {
            node.stopDaemon();
        } else {
            startDaemon();
        }
    }

    private void startDaemon() throws Exception {
        node.archive().pollUsers();
        usersPollDue = world.instant().plus(USERS_POLL);
    }

    /// Lets time pass, and notes a moment in it. Each half is longer than half of the doubt that a
    /// restore allows, so the noted state is the only right answer.
    private void pause() throws Exception {
        Duration half = Duration.ofSeconds(List.of(2, 6, 20, 45, 600).get(random.nextInt(5)));
        pass(half);
        byTime.put(world.instant(), present());
        pass(half);
    }

    /// Lets a running daemon poll as the real one does. Further polls would find nothing new.
    private void pass(Duration time) throws Exception {
        Instant end = world.instant().plus(time);
        if (node.daemon().isPresent() && usersPollDue.isBefore(end)) {
            passUntil(usersPollDue);
            node.daemon().get().pollUsers();
            while (usersPollDue.isBefore(end)) {
                usersPollDue = usersPollDue.plus(USERS_POLL);
            }
        }
        passUntil(end);
        if (node.daemon().isPresent()) {
            node.daemon().get().pollRevision();
        }
    }

    private void passUntil(Instant time) {
        Duration left = Duration.between(world.instant(), time);
        if (left.isPositive()) {
            world.pass(left);
        }
    }
}
