package dev.quorate.manager.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.manager.host.MemberRecord.State;
import dev.quorate.manager.host.local.FakeMember;
import dev.quorate.manager.host.local.MemberRecordFile;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;

class MemberRecordFormatTest {
    @TempDir Path scratch;

    @Test
    void writesStableFormat() {
        assertThat(text(State.JOINED))
                .isEqualTo(
                        """
                        {
                          "format": 1,
                          "managerUid": "manager-1",
                          "cluster": "prod",
                          "clusterUid": "uid-1",
                          "incarnation": "c1-7f3a",
                          "member": "prod-h1",
                          "memberId": "8e9e05c52164694d",
                          "clusterId": "0000000000001234",
                          "device": null,
                          "state": "JOINED",
                          "writtenAt": "2026-03-01T10:15:02Z"
                        }
                        """);
    }

    @Test
    void storesDeviceNumber() {
        var memberRecord = FakeMember.memberRecord(State.JOINED).withDevice(2065);

        assertThat(new String(MemberRecordFormat.write(memberRecord), StandardCharsets.UTF_8))
                .contains("  \"device\": \"2065\",\n");
        assertThat(MemberRecordFormat.read(MemberRecordFormat.write(memberRecord)))
                .isEqualTo(new RecordReading.Present(memberRecord));
    }

    @ParameterizedTest
    @EnumSource
    void roundTripsEveryState(State state) {
        var memberRecord = FakeMember.memberRecord(state);

        assertThat(MemberRecordFormat.read(MemberRecordFormat.write(memberRecord)))
                .isEqualTo(new RecordReading.Present(memberRecord));
    }

    @Test
    void reportsRecordTruncatedAtAnyLengthAsCorrupt() {
        var whole = MemberRecordFormat.write(FakeMember.memberRecord(State.JOINED));

        for (var length = 0; length < whole.length; length++) {
            assertThat(MemberRecordFormat.read(java.util.Arrays.copyOf(whole, length)))
                    .as("%d bytes", length)
                    .isInstanceOf(RecordReading.Corrupt.class);
        }
    }

    @Test
    void neverThrowsOnFlippedBit() {
        var whole = MemberRecordFormat.write(FakeMember.memberRecord(State.JOINED));

        for (var bit = 0; bit < whole.length * 8; bit++) {
            var flipped = whole.clone();
            flipped[bit / 8] ^= (byte) (1 << bit % 8);

            assertThat(MemberRecordFormat.read(flipped))
                    .as("bit %d", bit)
                    .isNotEqualTo(new RecordReading.Present(FakeMember.memberRecord(State.JOINED)));
        }
    }

    @Test
    void reportsNewerFormatDespiteUnknownFields() {
        var newer = "{\n  \"format\": 3,\n  \"somethingElse\": []\n}\n";

        assertThat(MemberRecordFormat.read(newer.getBytes(StandardCharsets.UTF_8)))
                .isEqualTo(new RecordReading.Newer(3));
    }

    @Test
    void rejectsDuplicateMissingAndInvalidFields() {
        assertDamaged(text(State.STARTED).replace("  \"writtenAt\"", "  \"state\""));
        assertDamaged(text(State.STARTED).replaceFirst("  \"member\": [^\n]*\n", ""));
        assertDamaged(text(State.STARTED).replace("STARTED", "RUNNING"));
        assertDamaged(text(State.STARTED).replace("\n", "\r\n"));
        assertDamaged(text(State.STARTED) + text(State.STARTED));
        assertDamaged(text(State.STARTED).replace("prod-h1", "prod\\u002dh1"));
    }

    @Test
    void writesRecordWithOwnerOnlyPermissions() throws IOException {
        var file = scratch.resolve("deep/data.quorate.json");

        MemberRecordFile.write(file, FakeMember.memberRecord(State.PERMITTED));

        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-------");
        assertThat(MemberRecordFile.read(file))
                .isEqualTo(new RecordReading.Present(FakeMember.memberRecord(State.PERMITTED)));
    }

    @Test
    void doesNotOverwriteRecordWithNewerFormat() throws IOException {
        var file = scratch.resolve("data.quorate.json");
        Files.writeString(file, "{\n  \"format\": 3,\n}\n");

        assertThatThrownBy(
                        () -> MemberRecordFile.write(file, FakeMember.memberRecord(State.JOINED)))
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        e -> assertThat(e.code()).isEqualTo(ErrorCode.STATE_TOO_NEW));

        assertThat(file).hasContent("{\n  \"format\": 3,\n}\n");
    }

    @Test
    void doesNotOverwriteCorruptRecord() throws IOException {
        var file = scratch.resolve("data.quorate.json");
        Files.writeString(file, "{}");

        assertThatThrownBy(
                        () -> MemberRecordFile.write(file, FakeMember.memberRecord(State.JOINED)))
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        e -> assertThat(e.code()).isEqualTo(ErrorCode.RECORD_MISMATCH));

        assertThat(file).hasContent("{}");
    }

    private static void assertDamaged(String text) {
        assertThat(MemberRecordFormat.read(text.getBytes(StandardCharsets.UTF_8)))
                .as(text)
                .isInstanceOf(RecordReading.Corrupt.class);
    }

    private static String text(State state) {
        return new String(
                MemberRecordFormat.write(FakeMember.memberRecord(state)), StandardCharsets.UTF_8);
    }
}
