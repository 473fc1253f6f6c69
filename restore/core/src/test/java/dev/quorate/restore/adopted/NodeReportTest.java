package dev.quorate.restore.adopted;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.node.LogHeader;
import dev.quorate.manager.node.NodeFacts;
import dev.quorate.manager.observe.NodeView;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.Test;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.zip.GZIPOutputStream;

/// Tests what the files of a node say about its log.
class NodeReportTest {
    private static final NodeFacts.Settings SETTINGS =
            new NodeFacts.Settings(
                    "cp1",
                    "http://192.0.2.11:2380",
                    Optional.empty(),
                    List.of(),
                    new NodeView.Setup(EtcdVersion.DEFAULT, "/srv/etcd", false, false, true),
                    Optional.empty(),
                    Optional.empty());
    private static final LogHeader HEADER = new LogHeader(new MemberId(-7), 42);

    @Test
    void knowsTheEndOfALogOnlyIfItWasRead() throws IOException {
        byte[] header = HEADER.bytes();

        NodeFacts.Log complete = log(Arrays.copyOf(header, 4096), "db");

        assertThat(complete.writer()).contains(new HostFacts.Writer(HEADER.member(), 42));
        assertThat(complete.lastIndex()).hasValue(0);
        assertThat(log(header, "db").lastIndex()).isEmpty();
        assertThat(log(Arrays.copyOf(header, header.length - 3), "db").lastIndex()).isEmpty();
    }

    @Test
    void recognizesRestoredDataByTheRecordOfASnapshotInTheFirstTerm() throws IOException {
        NodeFacts.Log served = log(withSnapshot(101, 2), "db");

        assertThat(served.committedIndex()).isEqualTo(101);
        assertThat(served.restored()).isFalse();
        assertThat(log(withSnapshot(3, 1), "db").restored()).isTrue();
    }

    @Test
    void anOldRestoreDoesNotExplainARollback() throws IOException {
        byte[] origin = withSnapshot(3, 1);

        assertThat(log(origin, withSnapshot(40_003, 7), "db").restored()).isTrue();
        assertThat(log(origin, withSnapshot(200_003, 7), "db").restored()).isFalse();
    }

    @Test
    void ignoresTheNamesOfSnapFiles() throws IOException {
        NodeFacts.Log log = log(HEADER.bytes(), "0000000000000001-0000000000000003.snap");

        assertThat(log.committedIndex()).isZero();
        assertThat(log.restored()).isFalse();
    }

    private static byte[] withSnapshot(int index, int term) {
        // The index is a varint, padded to three bytes.
        byte[] record = {
            0x08,
            5,
            0x10,
            0,
            0x1a,
            6,
            0x08,
            (byte) (index | 0x80),
            (byte) (index >> 7 | 0x80),
            (byte) (index >> 14),
            0x10,
            (byte) term
        };
        return ByteBuffer.allocate(256)
                .order(ByteOrder.LITTLE_ENDIAN)
                .put(HEADER.bytes())
                .putLong(record.length)
                .put(record)
                .array();
    }

    @Test
    void incompleteOutputIsNotMissingData() {
        assertThatIOException()
                .isThrownBy(() -> NodeReport.parse("activity=FAILED").facts(SETTINGS));
    }

    private static NodeFacts.Log log(byte[] start, String inSnap) throws IOException {
        return log(start, start, inSnap);
    }

    private static NodeFacts.Log log(byte[] start, byte[] newest, String inSnap)
            throws IOException {
        var compressed = new ByteArrayOutputStream();
        try (var out = new GZIPOutputStream(compressed)) {
            out.write(start);
        }
        String files =
                "9 1:1 /srv/etcd/member/snap/%s\n9 2:1 /srv/etcd/member/wal/%s\n"
                        .formatted(inSnap, LogHeader.SEGMENT);
        Base64.Encoder base64 = Base64.getEncoder();
        return new NodeReport(
                        Map.of(
                                "activity",
                                "FAILED",
                                "data",
                                "PRESENT",
                                "dataFree",
                                "1",
                                "logFree",
                                "1",
                                "origin",
                                base64.encodeToString(start),
                                "samples",
                                base64.encodeToString(newest),
                                "head",
                                base64.encodeToString(start),
                                "logStart",
                                base64.encodeToString(compressed.toByteArray()),
                                "files",
                                base64.encodeToString(files.getBytes(StandardCharsets.UTF_8))))
                .facts(SETTINGS)
                .log();
    }
}
