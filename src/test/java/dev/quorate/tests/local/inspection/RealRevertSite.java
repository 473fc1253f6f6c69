package dev.quorate.tests.local.inspection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.app.wiring.Ports;
import dev.quorate.backup.snapshot.mvcc.KeyValue;
import dev.quorate.backup.status.ArchiveWatermark;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.KeyClient;
import dev.quorate.manager.etcd.WatchClient;
import dev.quorate.manager.etcd.WatchStream;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.local.inspection.RevertSite.Mishap;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RunningCommand;
import dev.quorate.tests.support.TestServices;

import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Lets a revert and its cluster's clients run on one real member, with a real daemon.
final class RealRevertSite implements RevertSite, AutoCloseable {
    private static final String VERSION = "3.6.18";
    private static final Duration DEADLINE = Duration.ofSeconds(60);

    private final Quorate quorate;
    private final int operationsMax;
    private final Cluster cluster;
    private final Endpoint endpoint;
    private final KeyValueClient client;
    private final WatchClient watcher;
    private final WatchStream changes;
    private long reported = 1;

    RealRevertSite(Quorate quorate, int operationsMax) throws Exception {
        this.quorate = quorate;
        this.operationsMax = operationsMax;
        createCluster();
        quorate.start("daemon", "run", "--listen", "off");
        cluster =
                TestServices.system(quorate.environment(), InstantSource.system())
                        .clusters()
                        .open(CLUSTER);
        endpoint = cluster.endpoints().getFirst();
        client = KeyValueClient.of(cluster.endpoints(), cluster.credentials(), DEADLINE);
        watcher = cluster.etcd().newWatchClient();
        changes = watcher.watch(endpoint, reported + 1, DEADLINE);
        await("the archiver is streaming")
                .atMost(DEADLINE)
                .until(() ->
                        ArchiverHeartbeat.read(cluster.state())
                                .filter(last -> last.state().equals("streaming"))
                                .isPresent());
    }

    private void createCluster() throws IOException {
        String spec =
                """
                apiVersion: quorate.dev/v1
                kind: EtcdCluster
                metadata: {name: prod}
                spec:
                  version: %s
                  members: 1
                  etcd: {flags: {max-txn-ops: "%d"}}
                  hosts:
                    - {name: h1, local: true, address: 127.0.0.1, clientPort: %d, peerPort: %d, dataDir: %s}
                """
                        .formatted(
                                VERSION,
                                operationsMax,
                                TestPorts.free(),
                                TestPorts.free(),
                                quorate.stateRoot().resolve("data/h1"));
        Path file = Files.writeString(quorate.stateRoot().resolve("prod.yaml"), spec);
        quorate.succeed("cluster", "create", "-f", file.toString());
    }

    @Override
    public List<Mishap> mishaps() {
        return List.of(Mishap.NONE, Mishap.NONE, Mishap.WRITE_AT_PROMPT);
    }

    @Override
    public boolean hasDaemon() {
        return true;
    }

    @Override
    public int operationsMax() {
        return operationsMax;
    }

    @Override
    public List<String> access() {
        return List.of();
    }

    @Override
    public CommandRun run(List<String> command, Mishap mishap, Writer other) throws Exception {
        CommandRun run;
        if (mishap == Mishap.SIGINT) {
            run = interruptAfterFirstWrite(command);
        } else {
            Runnable atPrompt = mishap == Mishap.WRITE_AT_PROMPT ? other::writeUnchecked : () -> {};
            run =
                    new InProcessCli(quorate.stateRoot())
                            .confirming(
                                    all -> Ports.system(all, InstantSource.system()),
                                    CLUSTER,
                                    atPrompt,
                                    command.toArray(String[]::new));
        }
        // The test's report is its transcript.
        System.out.println(run);
        return run;
    }

    private CommandRun interruptAfterFirstWrite(List<String> command) throws Exception {
        long before = revision();
        // Background jobs of a shell ignore SIGINT, and child processes inherit that.
        RunningCommand revert =
                quorate.startThrough(
                        List.of("env", "--default-signal=INT"),
                        Stream.concat(command.stream(), Stream.of("--yes")).toArray(String[]::new));
        assertThat(revert.awaitCondition(() -> revision() > before)).as(revert.errors()).isTrue();
        new ProcessBuilder("sh", "-c", "kill -INT " + revert.pid()).start().waitFor();
        return revert.await().expectRefusal(130, "error: interrupted");
    }

    @Override
    public Instant now() {
        return Instant.now();
    }

    @Override
    public void pass(int seconds) {}

    @Override
    public long revision() throws Exception {
        return watcher.revision(endpoint, DEADLINE).revision();
    }

    @Override
    public void commit(Map<String, Optional<String>> values) throws Exception {
        List<byte[]> keys = values.keySet().stream().map(key -> key.getBytes(UTF_8)).toList();
        Iterator<Optional<KeyClient.Value>> present = client.read(keys).iterator();
        var writes = new ArrayList<KeyClient.Write>();
        values.forEach((key, value) ->
                writes.add(
                        new KeyClient.Write(
                                key.getBytes(UTF_8),
                                value.map(text -> text.getBytes(UTF_8)),
                                present.next().map(KeyClient.Value::modRevision).orElse(0L))));
        assertThat(client.writeUnlessChanged(writes)).isPresent();
    }

    @Override
    public void putWithLease(String key, String value, long lease) throws Exception {
        var _ = client.replace(key, value.getBytes(UTF_8), lease);
    }

    @Override
    public void deletePrefix(String prefix) throws Exception {
        client.deletePrefix(prefix);
    }

    @Override
    public long grantLease() throws Exception {
        return client.grantLease(Duration.ofHours(1));
    }

    @Override
    public void revokeLease(long lease) throws Exception {
        client.revokeLease(lease);
    }

    @Override
    public void awaitArchived(long revision) {
        await("revision %d is archived".formatted(revision))
                .atMost(DEADLINE)
                .until(() ->
                        ArchiveWatermark.read(cluster.state())
                                .filter(mark -> mark.revision() >= revision)
                                .isPresent());
    }

    @Override
    public void compact(long revision) throws Exception {
        quorate.cluster(CLUSTER, VERSION).etcdctl(endpoint, "compact", Long.toString(revision));
    }

    @Override
    public List<Write> newWrites() throws Exception {
        var writes = new ArrayList<Write>();
        for (long last = revision(); reported < last; ) {
            if (changes.next(DEADLINE).orElseThrow()
                    instanceof WatchStream.Message.Changed(var changed, boolean fragment)) {
                for (WatchStream.Change change : changed) {
                    KeyValue pair = KeyValue.decode(change.keyValue());
                    Optional<Value> value =
                            Optional.of(new Value(text(pair.value()), pair.lease()));
                    writes.add(
                            new Write(
                                    change.revision(),
                                    text(pair.key()),
                                    value.filter(_ -> !change.deletion())));
                }
                reported = changed.getLast().revision() - (fragment ? 1 : 0);
            }
        }
        writes.removeIf(write -> !write.key().startsWith("/"));
        return writes;
    }

    @Override
    public Map<String, Value> keys() throws Exception {
        return client.list("/", 0).stream()
                .collect(
                        Collectors.toMap(
                                entry -> text(entry.key()),
                                entry -> new Value(text(entry.value()), entry.lease())));
    }

    private static String text(byte[] bytes) {
        return new String(bytes, UTF_8);
    }

    @Override
    public void close() {
        try (cluster;
                client;
                watcher) {
            changes.close();
        }
    }
}
