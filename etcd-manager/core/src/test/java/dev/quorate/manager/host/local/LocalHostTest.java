package dev.quorate.manager.host.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Deadline;
import dev.quorate.OperatorException;
import dev.quorate.manager.host.Device;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.host.MemberRecord.State;
import dev.quorate.manager.host.RecordReading;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

class LocalHostTest {
    @TempDir Path scratch;
    FakeMember member;

    @BeforeEach
    void prepare() throws IOException {
        member = new FakeMember(scratch);
    }

    @AfterEach
    void stop() throws IOException {
        member.close();
    }

    @Test
    void reportsNothingOnUnusedHost() throws IOException {
        var facts = member.local.inspect(member.host);

        assertThat(facts.record()).isEqualTo(new RecordReading.Absent());
        assertThat(facts.memberRecord()).isEmpty();
        assertThat(facts.process()).isEqualTo(new HostFacts.MemberProcess.None());
        assertThat(facts.data()).isEqualTo(HostFacts.Data.NONE);
        assertThat(facts.freeBytes()).isPositive();
        assertThat(facts.logTail()).isEmpty();
        assertThat(member.paths.dataDir()).as("inspection creates no files").doesNotExist();
    }

    @Test
    void distinguishesPresentPartialAndUnreadableData() throws IOException {
        assertDataIs(HostFacts.Data.NONE);
        Files.createDirectories(member.paths.dataDir().resolve("lost+found"));
        assertDataIs(HostFacts.Data.NONE);
        Files.createDirectories(member.paths.member().resolve("snap"));
        assertDataIs(HostFacts.Data.PARTIAL);
        Files.createDirectories(member.paths.member().resolve("wal"));
        assertDataIs(HostFacts.Data.PARTIAL);
        Files.writeString(member.paths.member().resolve("wal/0.wal"), "log");
        assertDataIs(HostFacts.Data.PRESENT);
    }

    @Test
    void toleratesUnreadableWal() throws IOException {
        var wal = Files.createDirectories(member.paths.member().resolve("wal"));
        Files.createDirectories(member.paths.member().resolve("snap"));
        Files.createDirectory(wal.resolve("0000000000000001-0000000000000002.wal"));

        assertDataIs(HostFacts.Data.PRESENT);
    }

    @Test
    void reportsFileInPlaceOfDirectoryAsUnreadable() throws IOException {
        Files.writeString(member.paths.dataDir(), "");
        assertDataIs(HostFacts.Data.UNREADABLE);
        Files.delete(member.paths.dataDir());
        Files.createDirectory(member.paths.dataDir());
        Files.writeString(member.paths.member(), "");
        assertDataIs(HostFacts.Data.UNREADABLE);
    }

    /// A symbolic link loop fails like a dead disk: the error is not "no such file".
    @Test
    void doesNotReportInaccessibleDataAsMissing() throws IOException {
        var dead = scratch.resolve("dead");
        Files.createSymbolicLink(dead, dead);
        var host = FakeMember.hostAt(dead.resolve("data"));

        assertThat(DataDirInspector.of(dead.resolve("data/member")))
                .isEqualTo(HostFacts.Data.UNREADABLE);
        assertThatThrownBy(() -> member.local.inspect(host, FakeMember.TIMEOUT))
                .isInstanceOf(FileSystemException.class)
                .hasMessageContaining("data.quorate.json");
    }

    @Test
    void distinguishesEmptyMountPointFromLostData() throws IOException {
        member.local.writeRecord(member.host, FakeMember.memberRecord(State.JOINED));
        assertThat(member.local.inspect(member.host).otherVolume()).isEmpty();
        var memberRecord = member.local.inspect(member.host).memberRecord().orElseThrow();
        assertThat(memberRecord.device()).isPresent();

        MemberRecordFile.write(member.paths.memberRecord(), memberRecord.withDevice(0x811));

        assertThat(member.local.inspect(member.host).otherVolume())
                .contains("was on device 8:17 when prod-h1 joined", "is now on device");
    }

    /// Root can write regardless of permissions.
    @Test
    void reportsUnwritableDirectoryAsReadOnly() throws IOException {
        member.local.writeRecord(member.host, FakeMember.memberRecord(State.JOINED));
        Files.createDirectory(member.paths.dataDir());
        assertThat(member.local.inspect(member.host).readOnly()).isFalse();

        Files.setPosixFilePermissions(
                member.paths.dataDir(), PosixFilePermissions.fromString("r-x------"));

        assertThat(member.local.inspect(member.host).readOnly())
                .isEqualTo(!Files.isWritable(member.paths.dataDir()));
    }

    @Test
    void detectsExt4EmergencyReadOnly() throws IOException {
        var mounts = scratch.resolve("mountinfo");
        Files.writeString(
                mounts,
                """
                26 1 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw
                31 26 8:17 / /srv/etcd rw,relatime shared:4 - ext4 /dev/sdb1 rw,emergency_ro
                """);

        assertThat(new Device(0x811).isEmergencyReadOnly(mounts)).isTrue();
        assertThat(new Device(0x801).isEmergencyReadOnly(mounts)).isFalse();
    }

    @Test
    void refusesLatePermitOverJoinedMember() throws Exception {
        var permit = FakeMember.memberRecord(State.PERMITTED);
        member.permitAndStart();
        assertOccupied(permit, "is in use by another process");

        member.local.stop(member.host, Duration.ZERO);
        assertOccupied(permit, "already contains data");

        Files.move(member.paths.member(), member.paths.dataDir().resolve("away"));
        member.local.writeRecord(member.host, FakeMember.memberRecord(State.JOINED));
        assertOccupied(permit, "prod-h1 has already joined");
        assertThat(member.local.inspect(member.host).memberRecord().map(MemberRecord::state))
                .contains(State.JOINED);
    }

    @Test
    void refusesToOverwriteRecordOfOtherMember() throws Exception {
        var ours = FakeMember.memberRecord(State.JOINED);
        MemberRecordFile.write(member.paths.memberRecord(), named("prod-h9", State.STARTED));

        assertOccupied(ours, "belongs to prod-h9");
    }

    private static MemberRecord named(String name, State state) {
        var like = FakeMember.memberRecord(state);
        return new MemberRecord(
                like.managerUid(),
                like.cluster(),
                like.clusterUid(),
                like.incarnation(),
                name,
                like.memberId(),
                like.clusterId(),
                like.state(),
                like.writtenAt());
    }

    private void assertOccupied(MemberRecord late, String problem) {
        assertThatThrownBy(() -> member.local.writeRecord(member.host, late))
                .isInstanceOf(OperatorException.class)
                .hasMessageContaining(problem);
    }

    @Test
    void reportsCorruptRecordWithoutThrowing() throws IOException {
        Files.writeString(member.paths.memberRecord(), "{}");

        assertThat(member.local.inspect(member.host).record())
                .isInstanceOf(RecordReading.Corrupt.class);
    }

    @Test
    void returnsLogTailWithoutControlCharacters() throws IOException {
        var lines = IntStream.rangeClosed(1, 30).mapToObj(n -> "line \u001b[3" + n + "m").toList();
        Files.write(member.paths.log(), lines);

        assertThat(member.local.log(member.host, 2)).containsExactly("line ?[329m", "line ?[330m");
        assertThat(member.local.log(member.host, 1000)).hasSize(30);
        assertThat(member.local.inspect(member.host).logTail())
                .hasSize(20)
                .last()
                .isEqualTo("line ?[330m");
    }

    @Test
    void readsBoundedPartOfLargeLog() throws IOException {
        try (var file = new RandomAccessFile(member.paths.log().toFile(), "rw")) {
            file.setLength(1L << 30);
            file.seek(1L << 30);
            file.write("\nlast\n".getBytes(java.nio.charset.StandardCharsets.UTF_8));
        }

        assertThat(member.local.log(member.host, 1)).containsExactly("last");
    }

    @Test
    void rotatesLargeLogAtStart() throws Exception {
        try (var file = new RandomAccessFile(member.paths.log().toFile(), "rw")) {
            file.setLength((64L << 20) + 1);

            member.permitAndStart();

            assertThat(member.paths.previousLog()).hasSize((64L << 20) + 1);
            assertThat(Files.size(member.paths.log())).isLessThan(1 << 20);
        }
    }

    @Test
    void rotatesLargeLogWhileMemberRuns() throws Exception {
        var log = member.paths.log();
        member.permitAndStart(
                FakeMember.SERVE + "; echo \"$x\"; read x <&3; echo \"$x\"; read x <&3");
        member.local.rotateLog(member.host);
        assertThat(member.paths.previousLog()).as("a small log is not rotated").doesNotExist();
        try (var file = new RandomAccessFile(log.toFile(), "rw")) {
            file.setLength(80L << 20);
        }
        say("before");

        member.local.rotateLog(member.host);
        assertThat(log).isEmptyFile();
        say("after");

        assertThat(log).hasContent("after\n");
        assertThat(member.paths.previousLog()).hasSize(64L << 20);
        try (var file = new RandomAccessFile(member.paths.previousLog().toFile(), "r")) {
            file.seek(file.length() - "\0before\n".length());
            assertThat(file.readLine()).isEqualTo("\0before");
        }
    }

    /// Makes the member write a line to its log.
    private void say(String line) throws IOException, InterruptedException {
        var log = member.paths.log();
        var before = Files.size(log);
        var fifo = member.paths.dataDir().resolveSibling("data dir.fifo");
        assertThat(Deadline.after(FakeMember.TIMEOUT).await(() -> Files.exists(fifo))).isTrue();
        Files.writeString(fifo, line + "\n", StandardOpenOption.WRITE);
        assertThat(
                        Deadline.after(FakeMember.TIMEOUT)
                                .await(() -> Files.size(log) == before + line.length() + 1))
                .isTrue();
    }

    @Test
    void rewritesModifiedStartGuardScript() throws Exception {
        member.permitAndStart();
        member.local.stop(member.host, FakeMember.TIMEOUT);
        var script = onlyScript();
        var content = Files.readString(script);
        Files.writeString(script, "exit 0");

        member.local.start(member.host, member.launchSpec(State.STARTED));

        assertThat(onlyScript()).isEqualTo(script).hasContent(content);
        assertThat(member.isRunning()).isTrue();
    }

    @Test
    void acceptsOnlyShellSafeNames() {
        for (var name : List.of("", "a b", "a\nb", "a\"b", "ä", "$x", "a/b", "x".repeat(129))) {
            assertThatThrownBy(() -> named(name)).isInstanceOf(IllegalArgumentException.class);
        }
        assertThat(named("Prod-1_a.b:c").member()).isEqualTo("Prod-1_a.b:c");
    }

    private Path onlyScript() throws IOException {
        try (var files = Files.list(member.stateDirectory.resolve("guard"))) {
            var all = files.toList();
            assertThat(all).hasSize(1);
            return all.getFirst();
        }
    }

    private void assertDataIs(HostFacts.Data expected) throws IOException {
        assertThat(member.local.inspect(member.host).data()).isEqualTo(expected);
    }

    private static MemberRecord named(String name) {
        var known = FakeMember.memberRecord(State.JOINED);
        return new MemberRecord(
                known.managerUid(),
                known.cluster(),
                known.clusterUid(),
                known.incarnation(),
                name,
                known.memberId(),
                known.clusterId(),
                known.state(),
                known.writtenAt());
    }
}
