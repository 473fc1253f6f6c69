package dev.quorate.tests.local.rescue;

import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;

import dev.quorate.manager.etcd.proto.Event;
import dev.quorate.manager.etcd.proto.KeyValue;
import dev.quorate.manager.etcd.proto.WatchCreateRequest;
import dev.quorate.manager.etcd.proto.WatchGrpc;
import dev.quorate.manager.etcd.proto.WatchRequest;
import dev.quorate.manager.etcd.proto.WatchResponse;

import io.grpc.Channel;
import io.grpc.stub.StreamObserver;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Records every change of a cluster through a watch, so that compacted revisions stay known.
final class KeyHistory implements StreamObserver<WatchResponse> {
    static final ByteString ALL_KEYS = ByteString.copyFrom(new byte[1]);

    /// A deletion has version 0.
    private final List<KeyValue> changes = new ArrayList<>();

    private final Map<String, KeyValue> latest = new HashMap<>();

    /// Starts or resumes the watch.
    void follow(Channel channel) {
        var create =
                WatchCreateRequest.newBuilder()
                        .setKey(ALL_KEYS)
                        .setRangeEnd(ALL_KEYS)
                        .setStartRevision(revision() + 1);
        WatchGrpc.newStub(channel)
                .withWaitForReady()
                .watch(this)
                .onNext(WatchRequest.newBuilder().setCreateRequest(create).build());
    }

    void awaitRevision(long revision) {
        await("revision " + revision)
                .atMost(Duration.ofMinutes(1))
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(1))
                .until(() -> revision() >= revision);
    }

    synchronized long revision() {
        return changes.isEmpty() ? 1 : changes.getLast().getModRevision();
    }

    /// Returns the current record of a key, which has version 0 if the key does not exist.
    synchronized KeyValue latest(String key) {
        return latest.getOrDefault(key, KeyValue.getDefaultInstance());
    }

    synchronized List<KeyValue> changes() {
        return List.copyOf(changes);
    }

    /// Returns the keys that existed at a revision.
    synchronized Map<String, KeyValue> at(long revision) {
        var keys = new TreeMap<String, KeyValue>();
        changes.stream()
                .takeWhile(change -> change.getModRevision() <= revision)
                .forEach(change -> apply(change, keys));
        return keys;
    }

    private static void apply(KeyValue change, Map<String, KeyValue> keys) {
        keys.compute(
                change.getKey().toStringUtf8(), (_, _) -> change.getVersion() == 0 ? null : change);
    }

    @Override
    public synchronized void onNext(WatchResponse response) {
        var known = revision();
        for (Event event : response.getEventsList()) {
            if (event.getKv().getModRevision() > known) {
                changes.add(event.getKv());
                apply(event.getKv(), latest);
            }
        }
    }

    /// The watch ends whenever the member is killed.
    @Override
    public void onError(Throwable error) {}

    @Override
    public void onCompleted() {}
}
