package dev.quorate.restore.simulation;

import dev.quorate.Clock;
import dev.quorate.backup.retention.RetentionPolicy;
import dev.quorate.backup.snapshot.mvcc.SmallEtcd;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.restore.simulation.Machine.MemberData;

import org.jspecify.annotations.Nullable;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.IntConsumer;

/// The simulated environment: the store, the clusters with all their histories, and time.
final class World implements Clock {
    static final Instant START_TIME = Instant.parse("2026-03-02T00:00:00Z");
    static final String VERSION = "3.6.16";

    private final RetentionPolicy policy;
    private final BugHooks hooks;
    private final boolean tracing;
    private final Random random;
    private final Thread thread = Thread.currentThread();
    private final Bucket bucket = new Bucket();
    private final Invariants invariants = new Invariants(this);
    private final List<SourceCluster> clusters = new ArrayList<>();
    private final List<SmallEtcd> histories = new ArrayList<>();
    private final Map<Path, MemberData> prepared = new HashMap<>();
    private final Deque<SimulatedProcess> programs = new ArrayDeque<>();
    private final List<String> trace = new ArrayList<>();
    private Instant now = START_TIME;
    private int writes;
    private IntConsumer successor = _ -> {};

    World(Scenario scenario, BugHooks hooks, boolean tracing) {
        this.random = new Random(scenario.seed());
        this.policy = scenario.policy();
        this.hooks = hooks;
        this.tracing = tracing;
    }

    RetentionPolicy policy() {
        return policy;
    }

    BugHooks hooks() {
        return hooks;
    }

    Bucket bucket() {
        return bucket;
    }

    Invariants invariants() {
        return invariants;
    }

    /// Returns the cluster that clients currently use.
    SourceCluster currentCluster() {
        return clusters.getLast();
    }

    List<SourceCluster> clusters() {
        return clusters;
    }

    /// Returns every history that any cluster has had.
    List<SmallEtcd> histories() {
        return histories;
    }

    SmallEtcd newHistory() {
        return known(new SmallEtcd(new Random(random.nextLong())));
    }

    SmallEtcd fork(SmallEtcd store, long revision) {
        return known(store.fork(revision, new Random(random.nextLong())));
    }

    private SmallEtcd known(SmallEtcd history) {
        histories.add(history);
        return history;
    }

    /// Writes a unique value as a client.
    void write(SmallEtcd store) {
        pass(Duration.ofMinutes(1));
        store.write(now, "value " + writes++);
    }

    // ---- time

    Instant now() {
        return now;
    }

    void pass(Duration time) {
        now = now.plus(time);
    }

    @Override
    public Instant instant() {
        return now;
    }

    @Override
    public long nanos() {
        return Duration.between(START_TIME, now).toNanos();
    }

    @Override
    public void pause(Duration duration) {
        pass(duration);
    }

    // ---- processes

    /// Checks whether the caller is on the manager's main thread. Objects are read in parallel, and
    /// their order must not affect the run.
    boolean onMainThread() {
        return Thread.currentThread().equals(thread);
    }

    void begins(SimulatedProcess program) {
        programs.push(program);
    }

    void ends() {
        programs.pop();
    }

    /// Returns the running process.
    SimulatedProcess program() {
        return programs.element();
    }

    /// @param next runs the process that takes over from a hung one
    void onTakeOver(IntConsumer next) {
        successor = next;
    }

    void takeOver(int what) {
        successor.accept(what);
    }

    // ---- the store

    void put(SimulatedProcess program, ObjectKey key, byte[] bytes) {
        var before = bucket.find(key);
        bucket.put(key, bytes, now);
        clusters.forEach(currentCluster -> currentCluster.contents().changed(key));
        invariants.put(program, key, before);
    }

    void delete(SimulatedProcess program, ObjectKey key) {
        invariants.deleting(program, key);
        bucket.delete(key, now);
        clusters.forEach(currentCluster -> currentCluster.contents().changed(key));
        invariants.deleted(key);
    }

    /// Changes an object outside the manager, or deletes it if `bytes` is null.
    void change(ObjectKey key, byte @Nullable [] bytes) {
        if (bytes == null) {
            bucket.delete(key, now);
            invariants.deletedOutside(key);
        } else {
            bucket.put(key, bytes, now);
        }
        clusters.forEach(currentCluster -> currentCluster.contents().changed(key));
        invariants.tampered(key);
    }

    static byte[] corrupted(byte[] bytes) {
        var corrupted = bytes.clone();
        corrupted[corrupted.length / 2] ^= 0x10;
        return corrupted;
    }

    // ---- restored data

    void prepare(Path directory, MemberData life) {
        prepared.put(directory, life);
    }

    MemberData prepared(Path directory) {
        var life = prepared.get(directory);
        if (life == null) {
            throw new IllegalStateException("nothing was prepared in " + directory);
        }
        return life;
    }

    // ---- trace

    @SuppressWarnings("AnnotateFormatMethod")
    void log(String format, Object... arguments) {
        if (tracing) {
            trace.add(
                    "%8.2f h  ".formatted(Duration.between(START_TIME, now).toSeconds() / 3600.0)
                            + format.formatted(arguments));
        }
    }

    List<String> trace() {
        return trace;
    }
}
