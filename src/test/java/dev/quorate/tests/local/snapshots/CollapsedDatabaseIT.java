package dev.quorate.tests.local.snapshots;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import dev.quorate.backup.snapshot.SnapshotBuilder;
import dev.quorate.backup.snapshot.SnapshotBytes;
import dev.quorate.manager.etcd.proto.CompactionRequest;
import dev.quorate.manager.etcd.proto.DeleteRangeRequest;
import dev.quorate.manager.etcd.proto.PutRequest;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.PlainMember;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;

/// Verifies databases of real members after the root page of the `key` bucket was replaced with a
/// leaf.
class CollapsedDatabaseIT {
    private static final int KEYS = 300;
    private static final int PAGE_SIZE_OFFSET = 24;
    private static final ByteString VALUE = ByteString.copyFromUtf8("v".repeat(700));

    @TempDir private Path directory;

    static List<String> versions() {
        return EtcdTestBinaries.SUPPORTED;
    }

    @ParameterizedTest
    @MethodSource("versions")
    void detectsCollapse(String version) throws Exception {
        Path uncompacted;
        Path compacted;
        try (var member = filledMember(version)) {
            uncompacted = member.snapshot(directory.resolve("uncompacted.db"));
            compact(member, KEYS / 2);
            compacted = member.snapshot(directory.resolve("compacted.db"));
        }
        var rescue =
                "quorate dr rescue %s --to-file rescued.db".formatted(directory.resolve("damaged"));

        verify(uncompacted).expect(0);
        verify(compacted).expect(0);
        verify(collapse(compacted, false))
                .expectRefusal(13, "the history skips from revision " + KEYS / 2, rescue);
        verify(collapse(compacted, true))
                .expectRefusal(13, "before the compact revision " + KEYS / 2, rescue);
        assertThat(verify(collapse(uncompacted, true)).expect(3).err())
                .contains("keys may be missing", "revisions up to " + (KEYS + 1));
        Path doubtful = Files.copy(collapse(uncompacted, true), directory.resolve("doubtful.db"));
        Path rescued = directory.resolve("rescued.db");
        String restore = "restore run --yes --to-file %s/out.db --from-file ".formatted(directory);
        run(restore + doubtful).expectRefusal(6, "keys may be missing", "quorate dr rescue");
        run("dr rescue %s --to-file %s".formatted(doubtful, rescued)).expect(3);
        run(restore + rescued).expect(0);
        var elsewhere = Files.move(collapse(uncompacted, false), directory.resolve("db"));
        assertThat(verify(elsewhere).expectRefusal(13, "skips from revision 1 to").err())
                .contains("quorate dr rescue %s --to-file rescued.db".formatted(elsewhere));
    }

    @ParameterizedTest
    @MethodSource("versions")
    void acceptsEmptiedAndCompactedDatabase(String version) throws Exception {
        try (var member = filledMember(version)) {
            var all =
                    DeleteRangeRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8("key/"))
                            .setRangeEnd(ByteString.copyFromUtf8("key0"));
            compact(member, member.kv().deleteRange(all.build()).getHeader().getRevision());
            verify(member.snapshot(directory.resolve("emptied.db"))).expect(0);
        }

        Path database = directory.resolve("etcd/data/member/snap/db");
        var result = verify(Files.copy(database, directory.resolve("copy.db"))).expect(0);

        assertThat(result.out()).contains("revision %d, 0 keys".formatted(KEYS + 2));
    }

    @Test
    void restoresTheRescueOfAHistoryThatEndsBeforeItsCompactRevision() throws IOException {
        var builder = SnapshotBuilder.empty().put(2, 0, "key", 2, 1, "value").compacted(10, 10);
        builder.record("meta", "storageVersion", SnapshotBuilder.utf8("3.6.0"));
        Path file = Files.write(directory.resolve("short.db"), builder.build().array());
        Path rescued = directory.resolve("rescued.db");
        String restore = "restore run --yes --to-file %s/out.db --from-file ".formatted(directory);

        run(restore + file).expectRefusal(6, "before the compact revision");
        assertThat(run("dr rescue %s --to-file %s".formatted(file, rescued)).expect(3).words())
                .contains("keys may be missing");
        run(restore + rescued).expect(0);
    }

    private PlainMember filledMember(String version) throws IOException {
        var member = PlainMember.create(EtcdTestBinaries.of(version), directory.resolve("etcd"));
        for (int i = 0; i < KEYS; i++) {
            var key = ByteString.copyFromUtf8("key/" + i);
            member.kv().put(PutRequest.newBuilder().setKey(key).setValue(VALUE).build());
        }
        return member;
    }

    private static void compact(PlainMember member, long revision) {
        member.kv()
                .compact(
                        CompactionRequest.newBuilder()
                                .setRevision(revision)
                                .setPhysical(true)
                                .build());
    }

    /// Writes a member's database whose tree is only the snapshot's first or last leaf.
    private Path collapse(Path snapshot, boolean toFirstLeaf) throws IOException {
        var bytes = Files.readAllBytes(snapshot);
        int pageBytes =
                ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).getInt(PAGE_SIZE_OFFSET);
        var file = new SnapshotBytes(bytes, pageBytes).withoutTrailer();
        var leaves = file.leafOffsets("key");
        file.collapseTo(toFirstLeaf ? leaves.getFirst() : leaves.getLast());
        var snap = Files.createDirectories(directory.resolve("damaged/member/snap"));
        return Files.write(snap.resolve("db"), file.array());
    }

    private CommandRun verify(Path file) {
        return run("snapshot verify " + file);
    }

    private CommandRun run(String command) {
        var environment = Map.of("TMPDIR", directory.toString());
        return new InProcessCli(directory.resolve("home"), InstantSource.system(), environment)
                .run(command.split(" "));
    }
}
