package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.snapshot.mvcc.RandomHistory.Change;
import dev.quorate.backup.status.ArchiveWatermark;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.simulation.ModelProgram;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.tests.local.inspection.PrintedCommands;
import dev.quorate.tests.local.inspection.RevertSite;
import dev.quorate.tests.support.CommandRun;

import java.io.IOException;
import java.io.Writer;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// Lets a revert and its cluster's clients run on the model.
final class ModelRevertSite implements RevertSite {
    private final Story story;
    private final Deployment deployment;
    private final ModelKeys keys;
    private long reported;
    private long leases;

    ModelRevertSite(Story story) {
        this.story = story;
        this.deployment = story.deployment;
        this.keys = deployment.keys;
    }

    @Override
    public List<Mishap> mishaps() {
        return List.of(
                Mishap.NONE,
                Mishap.NONE,
                Mishap.WRITE_AT_PROMPT,
                Mishap.WRITES_BETWEEN_TRANSACTIONS,
                Mishap.LOST_REQUEST,
                Mishap.LOST_RESPONSE,
                Mishap.SIGKILL);
    }

    @Override
    public boolean hasDaemon() {
        return deployment.manager.daemon().isPresent();
    }

    @Override
    public int operationsMax() {
        return keys.operationsMax;
    }

    @Override
    public List<String> access() {
        return PrintedCommands.words(story.day.identity());
    }

    @Override
    public CommandRun run(List<String> command, Mishap mishap, Writer other)
            throws IOException, InterruptedException {
        deployment.manager.atEachStep((_, prompt) -> {
            if (prompt && mishap == Mishap.WRITE_AT_PROMPT) {
                other.writeUnchecked();
            }
        });
        keys.network = (sender, write) -> deliver(sender, write, mishap, other);
        return deployment.manager.run(command);
    }

    /// Lets a mishap strike every second transaction on average.
    private OptionalLong deliver(
            ModelProgram sender, Supplier<OptionalLong> write, Mishap mishap, Writer other)
            throws EtcdException {
        Mishap striking = deployment.random.nextBoolean() ? mishap : Mishap.NONE;
        if (striking == Mishap.LOST_REQUEST) {
            throw new EtcdException(EtcdException.Kind.UNREACHABLE, "connection refused");
        }
        if (striking == Mishap.WRITES_BETWEEN_TRANSACTIONS) {
            other.writeUnchecked();
        }
        OptionalLong revision = write.get();
        if (striking == Mishap.LOST_RESPONSE) {
            throw new EtcdException(EtcdException.Kind.DEADLINE, "timed out");
        }
        if (striking == Mishap.SIGKILL) {
            sender.kill();
            sender.requireAlive();
        }
        return revision;
    }

    @Override
    public Instant now() {
        return deployment.site.now();
    }

    @Override
    public void pass(int seconds) {
        deployment.pass(seconds);
    }

    @Override
    public long revision() {
        return keys.keyspace().revision();
    }

    @Override
    public void commit(Map<String, Optional<String>> values) {
        keys.commit(values, 0);
    }

    @Override
    public void putWithLease(String key, String value, long lease) {
        keys.commit(Map.of(key, Optional.of(value)), lease);
    }

    @Override
    public void deletePrefix(String prefix) {
        delete(put -> put.key().startsWith(prefix));
    }

    @Override
    public long grantLease() {
        return ++leases;
    }

    @Override
    public void revokeLease(long lease) {
        delete(put -> put.lease() == lease);
    }

    private void delete(Predicate<Change> which) {
        var deletions = new TreeMap<String, Optional<String>>();
        keys.present().values().stream()
                .filter(which)
                .forEach(put -> deletions.put(put.key(), Optional.empty()));
        commit(deletions);
    }

    @Override
    public void awaitArchived(long revision) throws IOException {
        var state = ManagerState.open(deployment.home()).clusterDirectory(CLUSTER);
        for (int second = 0;
                ArchiveWatermark.read(state).filter(mark -> mark.revision() >= revision).isEmpty();
                second++) {
            assertThat(second).as("seconds until revision %d is archived", revision).isLessThan(60);
            pass(1);
        }
    }

    @Override
    public void compact(long revision) {
        deployment.site.compact(deployment.serving().getFirst(), revision);
    }

    @Override
    public List<Write> newWrites() {
        List<Change> changes = deployment.transactions.after(reported, keys.keyspace());
        reported = revision();
        return changes.stream()
                .filter(change -> change.key().startsWith("/"))
                .map(change ->
                        new Write(
                                change.main(),
                                change.key(),
                                change.deleted() ? Optional.empty() : Optional.of(valueOf(change))))
                .toList();
    }

    @Override
    public Map<String, Value> keys() {
        return keys.present().values().stream()
                .filter(put -> put.key().startsWith("/"))
                .collect(Collectors.toMap(Change::key, ModelRevertSite::valueOf));
    }

    private static Value valueOf(Change put) {
        return new Value(put.value(), put.lease());
    }
}
