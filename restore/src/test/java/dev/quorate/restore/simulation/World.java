package dev.quorate.restore.simulation;

import dev.quorate.backup.retention.RetentionPolicy;
import dev.quorate.backup.snapshot.mvcc.SmallEtcd;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.manager.control.Clock;
import dev.quorate.restore.simulation.Machine.Life;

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
    static final Instant DAWN = Instant.parse("2026-03-02T00:00:00Z");
    static final String VERSION = "3.6.16";

    private final RetentionPolicy policy;
    private final Flaws flaws;
    private final boolean tracing;
    private final Random random;
    private final Thread thread = Thread.currentThread();
    private final Bucket bucket = new Bucket();
    private final Rules rules = new Rules(this);
    private final List<Site> sites = new ArrayList<>();
    private final List<SmallEtcd> histories = new ArrayList<>();
    private final Map<Path, Life> prepared = new HashMap<>();
    private final Deque<Program> programs = new ArrayDeque<>();
    private final List<String> told = new ArrayList<>();
    private Instant now = DAWN;
    private int writes;
    private IntConsumer successor = _ -> {};

    World(Scenario scenario, Flaws flaws, boolean tracing) {
        this.random = new Random(scenario.seed());
        this.policy = scenario.policy();
        this.flaws = flaws;
        this.tracing = tracing;
    }

    RetentionPolicy policy() {
        return policy;
    }

    Flaws flaws() {
        return flaws;
    }

    Bucket bucket() {
        return bucket;
    }

    Rules rules() {
        return rules;
    }

    /// Returns the cluster that clients currently use.
    Site site() {
        return sites.getLast();
    }

    List<Site> sites() {
        return sites;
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
        return Duration.between(DAWN, now).toNanos();
    }

    @Override
    public void pause(Duration duration) {
        pass(duration);
    }

    // ---- processes

    /// Checks whether the caller is on the manager's main thread. Objects are read in parallel, and
    /// their order must not affect the run.
    boolean here() {
        return Thread.currentThread().equals(thread);
    }

    void begins(Program program) {
        programs.push(program);
    }

    void ends() {
        programs.pop();
    }

    /// Returns the running process.
    Program program() {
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

    void put(Program program, ObjectKey key, byte[] bytes) {
        var before = bucket.find(key);
        bucket.put(key, bytes, now);
        sites.forEach(site -> site.ledger().changed(key));
        rules.put(program, key, before);
    }

    void delete(Program program, ObjectKey key) {
        rules.deleting(program, key);
        bucket.delete(key, now);
        sites.forEach(site -> site.ledger().changed(key));
        rules.deleted(key);
    }

    /// Changes an object outside the manager, or deletes it if `bytes` is null.
    void change(ObjectKey key, byte @Nullable [] bytes) {
        if (bytes == null) {
            bucket.delete(key, now);
        } else {
            bucket.put(key, bytes, now);
        }
        sites.forEach(site -> site.ledger().changed(key));
        rules.spoilt(key);
    }

    static byte[] rotten(byte[] bytes) {
        var rotten = bytes.clone();
        rotten[rotten.length / 2] ^= 0x10;
        return rotten;
    }

    // ---- restored data

    void prepare(Path directory, Life life) {
        prepared.put(directory, life);
    }

    Life prepared(Path directory) {
        var life = prepared.get(directory);
        if (life == null) {
            throw new IllegalStateException("nothing was prepared in " + directory);
        }
        return life;
    }

    // ---- trace

    @SuppressWarnings("AnnotateFormatMethod")
    void tell(String format, Object... arguments) {
        if (tracing) {
            told.add(
                    "%8.2f h  ".formatted(Duration.between(DAWN, now).toSeconds() / 3600.0)
                            + format.formatted(arguments));
        }
    }

    List<String> told() {
        return told;
    }
}
