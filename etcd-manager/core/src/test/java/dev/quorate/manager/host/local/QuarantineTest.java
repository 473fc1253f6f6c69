package dev.quorate.manager.host.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.manager.host.Device;
import dev.quorate.manager.host.MemberRecord.State;
import dev.quorate.manager.host.QuarantineName;
import dev.quorate.manager.host.QuarantinedData;
import dev.quorate.manager.host.RecordReading;
import dev.quorate.manager.spec.value.HostPath;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;

class QuarantineTest {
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
    void movesDataAndRecordWithinDataDirectory() throws Exception {
        writeMember();

        var quarantined =
                member.local
                        .quarantine(member.host, "Replaced: disk gone!")
                        .map(QuarantineTest::local);

        assertThat(quarantined)
                .contains(
                        member.paths
                                .dataDir()
                                .resolve("quarantine-20260301T101502Z-replaced-disk-gone"));
        assertQuarantined(quarantined);
        assertThat(member.local.listQuarantined(member.host))
                .singleElement()
                .satisfies(found -> {
                    assertThat(local(found.path())).isEqualTo(quarantined.orElseThrow());
                    assertThat(found.when()).isEqualTo(FakeMember.NOW);
                    assertThat(found.reason()).isEqualTo("replaced-disk-gone");
                    assertThat(found.record()).isEqualTo(joined());
                    assertThat(found.bytes())
                            .isEqualTo(
                                    "log".length()
                                            + Files.size(
                                                    local(found.path()).resolve("quorate.json")));
                });
    }

    @Test
    void isIdempotent() throws Exception {
        writeMember();
        member.local.quarantine(member.host, "replaced");

        assertThat(member.local.quarantine(member.host, "replaced")).isEmpty();
        assertThat(member.local.listQuarantined(member.host)).hasSize(1);
    }

    @ParameterizedTest
    @EnumSource
    void completesAfterInterruptionAtAnyStep(Quarantine.Step lastStep) throws Exception {
        writeMember();
        var interrupted =
                new Quarantine(
                        InstantSource.fixed(FakeMember.NOW.minusSeconds(60)),
                        new ProcessTable(),
                        step -> {
                            if (step == lastStep) {
                                throw new Interrupted();
                            }
                        });
        assertThatThrownBy(() -> interrupted.quarantine(member.paths, "first"))
                .isInstanceOf(Interrupted.class);
        assertThat(recordIsKeptAlways()).isTrue();

        member.local.quarantine(member.host, "second");

        var listed = member.local.listQuarantined(member.host);
        assertThat(listed).hasSize(1);
        assertThat(listed.getFirst().reason()).isEqualTo("first");
        assertQuarantined(Optional.of(local(listed.getFirst().path())));
    }

    @Test
    void quarantinesRecordWithoutData() throws Exception {
        member.local.writeRecord(member.host, FakeMember.memberRecord(State.PERMITTED));

        var quarantined =
                member.local
                        .quarantine(member.host, "destroyed")
                        .map(QuarantineTest::local)
                        .orElseThrow();

        assertThat(quarantined.resolve("quorate.json")).exists();
        assertThat(member.local.inspect(member.host).record())
                .isEqualTo(new RecordReading.Absent());
    }

    @Test
    void quarantinesDataWithoutRecord() throws Exception {
        member.writeData();

        var quarantined =
                member.local
                        .quarantine(member.host, "found")
                        .map(QuarantineTest::local)
                        .orElseThrow();

        assertThat(quarantined.resolve("member/wal/0.wal")).hasContent("log");
    }

    @Test
    void preservesCorruptRecord() throws Exception {
        member.writeData();
        Files.writeString(member.paths.memberRecord(), "what is this");

        var quarantined =
                member.local
                        .quarantine(member.host, "unknown")
                        .map(QuarantineTest::local)
                        .orElseThrow();

        assertThat(quarantined.resolve("quorate.json")).hasContent("what is this");
        assertThat(member.local.listQuarantined(member.host).getFirst().record())
                .isInstanceOf(RecordReading.Corrupt.class);
    }

    @Test
    void usesSeparateDirectoriesWithinOneSecond() throws Exception {
        for (var turn = 0; turn < 3; turn++) {
            writeMember();
            member.local.quarantine(member.host, "again");
        }

        assertThat(member.local.listQuarantined(member.host))
                .extracting(QuarantinedData::reason)
                .containsExactly("again", "again-2", "again-3");
    }

    /// Simulates a failed disk, whose directory is visible but cannot be entered.
    @Test
    void reportsImmovableDataWithRemedy() throws Exception {
        var record = member.paths.memberRecord();
        Files.writeString(member.paths.dataDir(), "");
        MemberRecordFile.write(record, FakeMember.memberRecord(State.STARTED));

        var refusal =
                catchThrowableOfType(
                        OperatorException.class,
                        () -> member.local.quarantine(member.host, "replaced"));

        assertThat(refusal.code()).isEqualTo(ErrorCode.HOST_NOT_WRITABLE);
        assertThat(refusal.problem())
                .contains("cannot quarantine the data in ", "is not a readable directory");
        assertThat(refusal.remedy().text())
                .contains("mv '%1$s' '%1$s.lost'".formatted(record), "unmount it");
        assertThat(record).exists();
    }

    @Test
    void refusesWhileMemberRuns() throws Exception {
        member.permitAndStart();

        assertInUse(() -> member.local.quarantine(member.host, "replaced"));

        assertThat(member.isRunning()).isTrue();
        assertThat(member.paths.member()).exists();
    }

    @Test
    void refusesWhileEtcdRunsWithoutLock() throws Exception {
        writeMember();
        var foreign =
                new ProcessBuilder(
                                member.binary.toString(),
                                "-c",
                                "read x",
                                "etcd",
                                "--data-dir=" + member.paths.dataDir())
                        .start();
        try {
            assertThat(Deadline.after(FakeMember.TIMEOUT).await(member::isRunning)).isTrue();

            assertThat(assertInUse(() -> member.local.quarantine(member.host, "replaced")))
                    .isEqualTo("quorate member stop prod-h1 -c prod");
        } finally {
            foreign.destroyForcibly();
        }
    }

    @Test
    void blocksStartWhileMovingData() throws Exception {
        writeMember();
        var quarantine =
                new Quarantine(
                        InstantSource.fixed(FakeMember.NOW),
                        new ProcessTable(),
                        step -> {
                            if (step != Quarantine.Step.DATA_MOVED) {
                                return;
                            }
                            var refused =
                                    catchThrowableOfType(
                                            OperatorException.class,
                                            () ->
                                                    member.local.start(
                                                            member.host,
                                                            member.launchSpec(State.JOINED)));
                            assertThat(refused.code()).isEqualTo(ErrorCode.ALREADY_RUNNING);
                        });

        quarantine.quarantine(member.paths, "replaced");

        assertThat(member.isRunning()).isFalse();
    }

    @Test
    void purgesOnlyQuarantinedData() throws Exception {
        writeMember();
        var quarantined =
                member.local
                        .quarantine(member.host, "replaced")
                        .map(QuarantineTest::local)
                        .orElseThrow();
        writeMember();
        var outside = Files.writeString(scratch.resolve("outside"), "precious");
        Files.createSymbolicLink(quarantined.resolve("member/link"), outside);
        Files.createSymbolicLink(quarantined.resolve("member/up"), scratch);

        member.local.purgeQuarantined(member.host, quarantined.getFileName().toString());

        assertThat(quarantined).doesNotExist();
        assertThat(outside).hasContent("precious");
        assertThat(member.paths.member().resolve("wal/0.wal")).hasContent("log");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "member",
                "",
                ".",
                "..",
                "../data dir/quarantine-20260301T101502Z-x",
                "quarantine-20260301T101502Z-x/../member",
                "quarantine-20260301T101502Z-X",
                "quarantine-20269901T101502Z-x",
                "quarantine-20260301T101502Z-x",
                "/etc"
            })
    void refusesToPurgeOtherNames(String name) throws Exception {
        writeMember();
        Files.createSymbolicLink(
                member.paths.dataDir().resolve("quarantine-20260301T101502Z-x"),
                member.paths.member());

        assertThatThrownBy(() -> member.local.purgeQuarantined(member.host, name))
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        e -> assertThat(e.code()).isEqualTo(ErrorCode.NOT_FOUND));

        assertThat(member.paths.member().resolve("wal/0.wal")).hasContent("log");
    }

    @Test
    void refusesToPurgeDataInUseByEtcd() throws Exception {
        writeMember();
        var quarantined =
                member.local
                        .quarantine(member.host, "replaced")
                        .map(QuarantineTest::local)
                        .orElseThrow();
        var etcd =
                new ProcessBuilder(
                                member.binary.toString(),
                                "-c",
                                "read x",
                                "etcd",
                                "--data-dir=" + quarantined)
                        .start();
        try {
            assertThat(
                            Deadline.after(FakeMember.TIMEOUT)
                                    .await(() ->
                                            new ProcessTable().etcdOn(quarantined).isPresent()))
                    .isTrue();

            assertInUse(() ->
                    member.local.purgeQuarantined(
                            member.host, quarantined.getFileName().toString()));

            assertThat(quarantined.resolve("member/wal/0.wal")).exists();
        } finally {
            etcd.destroyForcibly();
        }
    }

    @Test
    void derivesValidNameFromAnyReason() {
        var when = Instant.parse("2026-12-31T23:59:59.999Z");

        assertThat(QuarantineName.of(when, "  ../../Größe?  "))
                .hasToString("quarantine-20261231T235959Z-gr-e");
        assertThat(QuarantineName.of(when, "")).hasToString("quarantine-20261231T235959Z-unnamed");
        var longest = QuarantineName.of(when, "ab-".repeat(40));
        assertThat(longest.reason()).hasSizeLessThanOrEqualTo(40);
        assertThat(QuarantineName.parse(longest.toString()).orElseThrow().reason())
                .isEqualTo(longest.reason());
    }

    private void writeMember() throws IOException {
        member.writeData();
        member.local.writeRecord(member.host, FakeMember.memberRecord(State.JOINED));
    }

    /// Returns the record as written, including the device number.
    private RecordReading.Present joined() throws IOException {
        var device = Device.of(member.paths.dataDir());
        return new RecordReading.Present(
                FakeMember.memberRecord(State.JOINED).withDevice(device.number()));
    }

    private boolean recordIsKeptAlways() throws IOException {
        return Files.exists(member.paths.memberRecord())
                || member.local.listQuarantined(member.host).stream()
                        .anyMatch(data -> data.record() instanceof RecordReading.Present);
    }

    private static Path local(HostPath path) {
        return Path.of(path.text());
    }

    private void assertQuarantined(Optional<Path> quarantined) throws IOException {
        assertThat(quarantined.orElseThrow().resolve("member/wal/0.wal")).hasContent("log");
        assertThat(MemberRecordFile.read(quarantined.orElseThrow().resolve("quorate.json")))
                .isEqualTo(joined());
        assertThat(member.paths.member()).doesNotExist();
        assertThat(member.paths.memberRecord()).doesNotExist();
    }

    /// @return the remedy
    private static String assertInUse(org.assertj.core.api.ThrowableAssert.ThrowingCallable call) {
        var refusal = catchThrowableOfType(OperatorException.class, call);
        assertThat(refusal).isNotNull();
        assertThat(refusal.code()).isEqualTo(ErrorCode.DATA_IN_USE);
        return refusal.remedy().text();
    }

    private static final class Interrupted extends RuntimeException {}
}
