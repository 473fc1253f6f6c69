package dev.quorate.tests.bench;

import dev.quorate.tests.bench.KubernetesObjects.Stored;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.PutOption;

import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/// Writes the data of `src/test/bench commands` to the cluster that the `ETCDCTL_*` variables
/// identify: `KubernetesLoad create|change OBJECTS json|protobuf SEED`.
///
/// `change` makes five changes for every two objects, each in its own revision: 55% renew node
/// leases, 20% create events, 24.5% update objects, and 0.5% delete objects. Most of the deletions
/// are those of the namespace `team-7`, after 80% of the changes. The object `app-1` is updated 25
/// times.
final class KubernetesLoad {
    private static final int DELETED_NAMESPACE = 7;
    private static final int OBJECTS_PER_NODE = 100;
    private static final int EXAMPLE = 1;
    private static final int EXAMPLE_UPDATES = 25;
    private static final int IN_FLIGHT_MAX = 256;

    private final PodWrites writes;
    private final KubernetesObjects objects;
    private final KubernetesProtobuf protobuf = new KubernetesProtobuf();
    private final boolean asProtobuf;
    private final int count;

    /// The changes that are sent together. Their order is open, so each key has at most one.
    private final Map<String, Op> pending = new LinkedHashMap<>();

    private KubernetesLoad(PodWrites writes, int count, boolean asProtobuf, long seed)
            throws IOException {
        this.writes = writes;
        this.count = count;
        this.asProtobuf = asProtobuf;
        this.objects = new KubernetesObjects(seed);
    }

    public static void main(String[] arguments) throws Exception {
        long seed = Long.parseLong(arguments[3]);
        try (var writes = PodWrites.fromEnvironment()) {
            var load =
                    new KubernetesLoad(
                            writes,
                            Integer.parseInt(arguments[1]),
                            arguments[2].equals("protobuf"),
                            seed);
            if (arguments[0].equals("create")) {
                load.create();
            } else {
                load.change(new SplittableRandom(seed));
            }
        }
    }

    private void create() throws Exception {
        var puts = new ArrayList<Op>();
        for (int number = 0; number < count; number++) {
            if (number < KubernetesObjects.NAMESPACES) {
                puts.add(putOf(objects.namespace(number, false)));
            }
            if (number < count / OBJECTS_PER_NODE) {
                puts.add(putOf(objects.nodeLease(number, 0)));
            }
            puts.add(putOf(objects.object(number, 0)));
            if (puts.size() >= PodWrites.OPERATIONS || number == count - 1) {
                writes.commit(puts);
                puts.clear();
            }
        }
    }

    private void change(SplittableRandom random) throws Exception {
        int changes = count * 5 / 2;
        int nodes = count / OBJECTS_PER_NODE;
        var versions = new int[count];
        var deleted = new BitSet();
        int renewals = 0;
        for (int change = 0; change < changes; change++) {
            int permille = random.nextInt(1000);
            int number = random.nextInt(count);
            while (deleted.get(number) || number == EXAMPLE) {
                number = random.nextInt(count);
            }
            if (change == changes * 4 / 5 + 1) {
                change += deleteNamespace(deleted) - 1;
            } else if (change % (changes / EXAMPLE_UPDATES) == 0) {
                put(objects.object(EXAMPLE, ++versions[EXAMPLE]));
            } else if (permille < 552) {
                put(objects.nodeLease(renewals % nodes, 1 + renewals / nodes));
                renewals++;
            } else if (permille < 753) {
                put(objects.event(change));
            } else if (permille < 999) {
                put(objects.object(number, ++versions[number]));
            } else {
                deleted.set(number);
                delete(objects.object(number, 0));
            }
        }
        flush();
    }

    /// Deletes a namespace as its controller does, and returns the number of changes.
    private int deleteNamespace(BitSet deleted) throws Exception {
        int before = deleted.cardinality();
        put(objects.namespace(DELETED_NAMESPACE, true));
        flush();
        for (int number = DELETED_NAMESPACE;
                number < count;
                number += KubernetesObjects.NAMESPACES) {
            if (!deleted.get(number)) {
                deleted.set(number);
                delete(objects.object(number, 0));
            }
        }
        flush();
        delete(objects.namespace(DELETED_NAMESPACE, true));
        return deleted.cardinality() - before + 2;
    }

    private void put(Stored object) throws Exception {
        send(object.key(), putOf(object));
    }

    private void delete(Stored object) throws Exception {
        send(object.key(), Op.delete(PodWrites.bytes(object.key()), DeleteOption.DEFAULT));
    }

    private void send(String key, Op change) throws Exception {
        if (pending.size() == IN_FLIGHT_MAX || pending.containsKey(key)) {
            flush();
        }
        pending.put(key, change);
    }

    private void flush() throws Exception {
        writes.commitEach(List.copyOf(pending.values()));
        pending.clear();
    }

    private Op putOf(Stored object) throws IOException {
        ByteSequence value =
                asProtobuf
                        ? ByteSequence.from(protobuf.encode(object.json()))
                        : PodWrites.bytes(object.json());
        return Op.put(PodWrites.bytes(object.key()), value, PutOption.DEFAULT);
    }
}
