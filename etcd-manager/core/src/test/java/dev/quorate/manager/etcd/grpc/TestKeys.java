package dev.quorate.manager.etcd.grpc;

import dev.quorate.manager.etcd.EtcdException;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.options.GetOption;

import java.nio.charset.StandardCharsets;
import java.util.Optional;

/// Reads the keys of a cluster for an assertion.
public final class TestKeys {
    private static final long LATEST_REVISION = 0;

    private TestKeys() {}

    /// Returns the value of a key, or empty if the key does not exist.
    public static Optional<byte[]> get(KeyValueClient client, String key)
            throws EtcdException, InterruptedException {
        return client.find(key.getBytes(StandardCharsets.UTF_8)).map(KeyValueClient.Entry::value);
    }

    /// Counts the keys with a prefix. An empty prefix counts all keys.
    public static long count(KeyValueClient client, String prefix)
            throws EtcdException, InterruptedException {
        if (prefix.isEmpty()) {
            return client.countAt(LATEST_REVISION);
        }
        var start = ByteSequence.from(prefix, StandardCharsets.UTF_8);
        var option = GetOption.builder().withCountOnly(true).isPrefix(true).build();
        return client.await(
                        "count " + prefix, () -> client.client().getKVClient().get(start, option))
                .getCount();
    }
}
