package dev.quorate.tests.local.rescue;

import dev.quorate.manager.etcd.proto.HashKVRequest;
import dev.quorate.manager.etcd.proto.KVGrpc;
import dev.quorate.manager.etcd.proto.KeyValue;
import dev.quorate.manager.etcd.proto.LeaseGrpc;
import dev.quorate.manager.etcd.proto.LeaseLeasesRequest;
import dev.quorate.manager.etcd.proto.LeaseStatus;
import dev.quorate.manager.etcd.proto.MaintenanceGrpc;
import dev.quorate.manager.etcd.proto.RangeRequest;

import io.grpc.Channel;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/// The keys, lease IDs and HashKV that a member serves at its latest revision.
record ServedState(long revision, Map<String, KeyValue> keys, List<Long> leases, long hashKv) {
    static ServedState read(Channel channel) {
        var all =
                KVGrpc.newBlockingStub(channel)
                        .withWaitForReady()
                        .withDeadlineAfter(1, TimeUnit.MINUTES)
                        .range(
                                RangeRequest.newBuilder()
                                        .setKey(KeyHistory.ALL_KEYS)
                                        .setRangeEnd(KeyHistory.ALL_KEYS)
                                        .build());
        var keys = new TreeMap<String, KeyValue>();
        all.getKvsList().forEach(pair -> keys.put(pair.getKey().toStringUtf8(), pair));
        var leases =
                LeaseGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(1, TimeUnit.MINUTES)
                        .leaseLeases(LeaseLeasesRequest.getDefaultInstance());
        var hash =
                MaintenanceGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(1, TimeUnit.MINUTES)
                        .hashKV(HashKVRequest.getDefaultInstance());
        return new ServedState(
                all.getHeader().getRevision(),
                keys,
                leases.getLeasesList().stream().map(LeaseStatus::getID).sorted().toList(),
                Integer.toUnsignedLong(hash.getHash()));
    }
}
