package dev.quorate.tests.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.backup.snapshot.mvcc.RandomHistory.Change;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.EtcdException.Kind;
import dev.quorate.manager.etcd.KeyClient;
import dev.quorate.manager.simulation.Keyspace;
import dev.quorate.manager.simulation.ModelProgram;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.function.Supplier;

/// etcd's transactions on the model's cluster, for tests and for Quorate's [KeyClient].
final class ModelKeys {
    /// Several of Quorate's transactions fit in a second, and so do the writes of others.
    private static final Duration ROUND_TRIP = Duration.ofMillis(300);

    private final Deployment deployment;

    /// The value of `--max-txn-ops`.
    int operationsMax = 128;

    Network network = (_, write) -> write.get();

    /// Stands between Quorate's writes and etcd.
    interface Network {
        OptionalLong deliver(ModelProgram sender, Supplier<OptionalLong> write)
                throws EtcdException;
    }

    ModelKeys(Deployment deployment) {
        this.deployment = deployment;
    }

    Keyspace keyspace() {
        return deployment.site.served(deployment.serving().getFirst()).keys();
    }

    /// Returns the put of each key that exists.
    SortedMap<String, Change> present() {
        return deployment.transactions.present(keyspace(), Long.MAX_VALUE);
    }

    /// Commits one transaction, and returns the revision afterward.
    ///
    /// @param values empty for a key to delete
    /// @param lease that of all puts, or 0
    long commit(Map<String, Optional<String>> values, long lease) {
        Map<String, Change> present = present();
        long revision = keyspace().revision() + 1;
        var changes = new ArrayList<Change>();
        values.forEach((key, value) -> {
            Change before = present.get(key);
            if (value.isPresent()) {
                long created = before == null ? revision : before.created();
                long version = before == null ? 1 : before.version() + 1;
                changes.add(
                        new Change(
                                revision,
                                changes.size(),
                                key,
                                created,
                                version,
                                false,
                                value.get(),
                                lease));
            } else if (before != null) {
                changes.add(new Change(revision, changes.size(), key, 0, 0, true, "", 0));
            }
        });
        if (changes.isEmpty()) {
            return revision - 1;
        }
        return deployment
                .site
                .write(deployment.serving().getFirst(), deployment.transactions.idOf(changes))
                .orElseThrow();
    }

    KeyClient client(ModelProgram program) {
        return new KeyClient() {
            @Override
            public List<Optional<Value>> read(List<byte[]> keys) throws EtcdException {
                program.requireAlive();
                admit(keys.size());
                Map<String, Change> present = present();
                return keys.stream()
                        .map(key ->
                                Optional.ofNullable(present.get(new String(key, UTF_8)))
                                        .map(put ->
                                                new Value(
                                                        put.value().getBytes(UTF_8),
                                                        put.main(),
                                                        put.lease())))
                        .toList();
            }

            @Override
            public OptionalLong writeUnlessChanged(List<Write> writes) throws EtcdException {
                program.beforeEffect();
                admit(writes.size());
                program.sleep(ROUND_TRIP);
                return network.deliver(program, () -> commitUnlessChanged(writes));
            }

            @Override
            public void close() {}
        };
    }

    private void admit(int operations) throws EtcdException {
        if (deployment.serving().isEmpty()) {
            throw new EtcdException(Kind.UNREACHABLE, "etcdserver: no leader");
        }
        if (operations > operationsMax) {
            throw new EtcdException(
                    Kind.TOO_LARGE, "etcdserver: too many operations in txn request");
        }
    }

    private OptionalLong commitUnlessChanged(List<KeyClient.Write> writes) {
        Map<String, Change> present = present();
        var values = new LinkedHashMap<String, Optional<String>>();
        for (KeyClient.Write write : writes) {
            String key = new String(write.key(), UTF_8);
            Change put = present.get(key);
            if (write.modRevision() != (put == null ? 0 : put.main())) {
                return OptionalLong.empty();
            }
            values.put(key, write.value().map(value -> new String(value, UTF_8)));
        }
        return OptionalLong.of(commit(values, 0));
    }
}
