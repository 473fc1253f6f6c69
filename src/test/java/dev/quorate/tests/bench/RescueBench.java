package dev.quorate.tests.bench;

import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;

import dev.quorate.Text;
import dev.quorate.manager.etcd.proto.CompactionRequest;
import dev.quorate.manager.etcd.proto.Compare;
import dev.quorate.manager.etcd.proto.KVGrpc;
import dev.quorate.manager.etcd.proto.PutRequest;
import dev.quorate.manager.etcd.proto.RequestOp;
import dev.quorate.manager.etcd.proto.TxnRequest;
import dev.quorate.tests.local.rescue.Damage;
import dev.quorate.tests.local.rescue.MemberFiles;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.PlainMember;
import dev.quorate.tests.support.Quorate;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Random;
import java.util.stream.IntStream;

/// Times `dr rescue` on a large data directory with five full log files: `RescueBench DIRECTORY
/// MEBIBYTES`.
final class RescueBench {
    private static final int VALUE_BYTES = 3_800;
    private static final int BATCH = 100;

    /// This many updates almost fill a log file.
    private static final int UPDATES_PER_LOG = 15_500;

    private static final Random RANDOM = new Random(1);

    private RescueBench() {}

    public static void main(String[] arguments) throws Exception {
        var directory = Path.of(arguments[0], "rescue");
        var files = new MemberFiles(directory.resolve("data"));
        try (var member =
                PlainMember.create(
                        EtcdTestBinaries.of("3.6.16"),
                        directory,
                        "--quota-backend-bytes=8589934592")) {
            var keys = fill(member, files, Long.parseLong(arguments[1]) << 20);
            await("the purge of old log files")
                    .atMost(Duration.ofMinutes(2))
                    .until(() -> files.logs().size() == 5);
            System.out.printf(
                    "database %s, %d keys, HashKV %s%n",
                    Text.size(Files.size(files.database())),
                    keys,
                    Integer.toUnsignedString(member.hashKv(0).getHash()));
        }
        measure("intact database", files.directory());
        Damage.DB_BRANCH.apply(files.directory(), RANDOM);
        measure("destroyed root page", files.directory());
    }

    /// Creates keys, and then updates them one by one as Kubernetes does. Returns their number.
    private static int fill(PlainMember member, MemberFiles files, long bytes) throws Exception {
        var revisions = new ArrayList<Long>();
        // The updates between two compactions take the remaining space.
        while (revisions.size() * 4096L < bytes * 0.9) {
            var txn = TxnRequest.newBuilder();
            IntStream.range(0, BATCH).forEach(i -> txn.addSuccess(put(revisions.size() + i)));
            revisions.addAll(
                    Collections.nCopies(
                            BATCH, member.kv().txn(txn.build()).getHeader().getRevision()));
        }
        var newest = files.logs().getLast();
        for (int logs = 0, updates = 0; logs < 5 || updates < UPDATES_PER_LOG; updates += BATCH) {
            var keys = RANDOM.ints(0, revisions.size()).distinct().limit(BATCH).boxed().toList();
            var pending =
                    keys.stream()
                            .map(key ->
                                    KVGrpc.newFutureStub(member.channel())
                                            .txn(update(key, revisions.get(key))))
                            .toList();
            for (var i = 0; i < BATCH; i++) {
                revisions.set(keys.get(i), pending.get(i).get().getHeader().getRevision());
            }
            if (!newest.equals(files.logs().getLast())) {
                newest = files.logs().getLast();
                logs++;
                updates = 0;
                member.kv()
                        .compact(
                                CompactionRequest.newBuilder()
                                        .setRevision(revisions.get(keys.getFirst()))
                                        .build());
            }
        }
        return revisions.size();
    }

    private static TxnRequest update(int key, long modRevision) {
        var put = put(key);
        var compare =
                Compare.newBuilder()
                        .setKey(put.getRequestPut().getKey())
                        .setTarget(Compare.CompareTarget.MOD)
                        .setModRevision(modRevision);
        return TxnRequest.newBuilder().addCompare(compare).addSuccess(put).build();
    }

    private static RequestOp put(int key) {
        var value = new byte[VALUE_BYTES];
        RANDOM.nextBytes(value);
        return RequestOp.newBuilder()
                .setRequestPut(
                        PutRequest.newBuilder()
                                .setKey(
                                        ByteString.copyFromUtf8(
                                                "/registry/secrets/default/object-" + key))
                                .setValue(ByteString.copyFrom(value)))
                .build();
    }

    private static void measure(String name, Path data) throws Exception {
        var quorate = Quorate.forTheClass();
        var file = data.resolveSibling("rescued.db");
        try {
            var start = System.nanoTime();
            var run =
                    quorate.start(
                                    "dr",
                                    "rescue",
                                    data.toString(),
                                    "--to-file",
                                    file.toString(),
                                    "--include-doubtful",
                                    "-o",
                                    "json")
                            .await(Duration.ofMinutes(15));
            var elapsed = Duration.ofNanos(System.nanoTime() - start);
            if (!Files.deleteIfExists(file)) {
                throw new IllegalStateException(run.toString());
            }
            var report = run.json();
            System.out.printf(
                    "%s: %s (goal 180s), %s, %s keys, HashKV %s%n",
                    name,
                    Text.seconds(elapsed),
                    report.path("verdict").asString(),
                    report.path("keys"),
                    report.path("hashKv"));
        } finally {
            quorate.remove();
        }
    }
}
