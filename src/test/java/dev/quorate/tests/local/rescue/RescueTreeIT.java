package dev.quorate.tests.local.rescue;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.etcd.proto.HashRequest;
import dev.quorate.manager.etcd.proto.MaintenanceGrpc;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.PlainMember;

import io.etcd.jetcd.api.LeaseGrantRequest;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/// Tests that `dr rescue` does not build on a tree that is well-formed but false. The log is
/// complete, so the result must be exact unless etcd has written to that tree.
class RescueTreeIT {
    private static final String VERSION = "3.6.18";

    /// The offset of the number of elements in a page.
    private static final int COUNT = 10;

    @TempDir Path scratch;

    private PlainMember member;

    @BeforeEach
    void start() throws IOException {
        member =
                PlainMember.create(
                        EtcdTestBinaries.of(VERSION), scratch, "--backend-batch-interval=1h");
        grantLease();
        // These fill several leaves.
        for (var i = 0; i < 100; i++) {
            member.put("key/" + i);
        }
    }

    @AfterEach
    void stop() {
        if (member != null) {
            member.close();
        }
    }

    @Test
    void noticesPutThatBothTreesLack() throws Exception {
        commitTwice();
        var truth = kill();
        dropNewestRecord();

        expectExact(truth);
    }

    @Test
    void noticesThatEtcdHasWrittenToAFalseTree() throws Exception {
        // etcd overwrites the first few of the leaves that it no longer refers to.
        for (var i = 100; i < 1000; i++) {
            member.put("key/" + i);
        }
        commitTwice();
        var truth = kill();
        // The top page of the keys gets the content of the first leaf, and keeps its number.
        var pages = new DatabasePages(database());
        int leaf = pages.keyPages(DatabasePages.LEAF).getFirst() * DatabasePages.SIZE;
        int top = pages.keyPages(DatabasePages.BRANCH).getFirst() * DatabasePages.SIZE;
        try (var file = new RandomAccessFile(database().toFile(), "rw")) {
            file.seek(top + Long.BYTES);
            file.write(pages.bytes(leaf + Long.BYTES, DatabasePages.SIZE - Long.BYTES));
        }
        member = PlainMember.create(EtcdTestBinaries.of(VERSION), scratch);
        assertThat(member.put("new")).isLessThan(truth.revision());
        commitTwice();
        member.close();

        var file = scratch.resolve("rescued.db");
        var run = Rescue.command(scratch, scratch.resolve("data"), "--to-file", file, "-o", "json");

        var report = run.expect(3).json();
        assertThat(report.path("verdict").asString()).as(run.out()).isEqualTo("unproven");
        assertThat(report.path("keys").asInt()).as(run.out()).isGreaterThan(truth.keys().size());
        assertThat(report.at("/damage/0/description").asString()).contains("reused");
        assertThat(run.out()).doesNotContain("roles are lost");
    }

    private void grantLease() {
        var _ = member.leases().leaseGrant(LeaseGrantRequest.newBuilder().setTTL(86_400).build());
    }

    /// Hash forces a commit of the database.
    private void commit() {
        var _ =
                MaintenanceGrpc.newBlockingStub(member.channel())
                        .withDeadlineAfter(1, TimeUnit.MINUTES)
                        .hash(HashRequest.getDefaultInstance());
    }

    /// Makes the trees of both meta pages share their keys.
    private void commitTwice() {
        commit();
        grantLease();
        commit();
    }

    private ServedState kill() {
        var truth = ServedState.read(member.channel());
        member.close();
        return truth;
    }

    private Path database() {
        return new MemberFiles(scratch.resolve("data")).database();
    }

    /// Gives the last leaf the content that it had one write earlier.
    private void dropNewestRecord() throws IOException {
        var pages = new DatabasePages(database());
        int count = pages.keyPages(DatabasePages.LEAF).getLast() * DatabasePages.SIZE + COUNT;
        write(count, pages.bytes(count, 1)[0] - 1);
    }

    private void write(int offset, int... bytes) throws IOException {
        try (var file = new RandomAccessFile(database().toFile(), "rw")) {
            file.seek(offset);
            for (int each : bytes) {
                file.write(each);
            }
        }
    }

    private void expectExact(ServedState truth) throws Exception {
        var file = scratch.resolve("rescued.db");
        var run = Rescue.command(scratch, scratch.resolve("data"), "--to-file", file).expect(0);
        try (var restored =
                PlainMember.restore(
                        EtcdTestBinaries.of(VERSION), scratch.resolve("restored"), file)) {
            var served = ServedState.read(restored.channel());
            assertThat(served.revision()).as(run.out()).isEqualTo(truth.revision());
            assertThat(served.leases()).as(run.out()).isEqualTo(truth.leases());
            assertThat(served).as(run.out()).isEqualTo(truth);
        }
    }
}
