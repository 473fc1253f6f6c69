package dev.quorate.manager.host;

import static java.util.Map.entry;

import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/// Reads and writes member records.
///
/// The format is JSON with one field per line in a fixed order, so that the start guard can compare
/// whole lines without a parser. Any other layout counts as corrupt, even if it is valid JSON,
/// because the guard could not read it.
public final class MemberRecordFormat {
    /// The format version. Higher versions are rejected.
    static final int VERSION = 1;

    private static final String DEVICE = "device";

    private static final List<String> FIELDS =
            List.of(
                    "format",
                    "managerUid",
                    "cluster",
                    "clusterUid",
                    "incarnation",
                    "member",
                    "memberId",
                    "clusterId",
                    DEVICE,
                    "state",
                    "writtenAt");
    private static final int SIZE_MAX = 4096;
    private static final Pattern FORMAT_LINE = Pattern.compile("  \"format\": ([0-9]{1,6}),");
    private static final Pattern STRING = Pattern.compile("\"([A-Za-z0-9._:-]+)\"");
    private static final String NULL = "null";

    private MemberRecordFormat() {}

    public static byte[] write(MemberRecord memberRecord) {

        var values =
                Map.ofEntries(
                        entry("format", Integer.toString(VERSION)),
                        entry("managerUid", quoted(memberRecord.managerUid())),
                        entry("cluster", quoted(memberRecord.cluster())),
                        entry("clusterUid", quoted(memberRecord.clusterUid())),
                        entry("incarnation", quoted(memberRecord.incarnation().text())),
                        entry("member", quoted(memberRecord.member())),
                        entry(
                                "memberId",
                                memberRecord.memberId().map(id -> quoted("" + id)).orElse(NULL)),
                        entry(
                                "clusterId",
                                memberRecord.clusterId().map(MemberRecordFormat::hex).orElse(NULL)),
                        entry(
                                DEVICE,
                                memberRecord
                                        .device()
                                        .map(number -> quoted(Long.toString(number)))
                                        .orElse(NULL)),
                        entry("state", quoted(memberRecord.state().text())),
                        entry("writtenAt", quoted(memberRecord.writtenAt().toString())));
        var lines = FIELDS.stream().map(field -> "  \"" + field + "\": " + values.get(field));
        return ("{\n" + String.join(",\n", lines.toList()) + "\n}\n")
                .getBytes(StandardCharsets.US_ASCII);
    }

    public static RecordReading read(byte[] content) {
        if (content.length > SIZE_MAX) {
            return new RecordReading.Corrupt(
                    "the file has %d bytes, more than the limit of %d"
                            .formatted(content.length, SIZE_MAX));
        }
        try {
            var decoder = StandardCharsets.US_ASCII.newDecoder();
            return read(decoder.decode(ByteBuffer.wrap(content)).toString());
        } catch (CharacterCodingException _) {
            return new RecordReading.Corrupt("the file is not ASCII text");
        }
    }

    private static RecordReading read(String text) {
        var lines = List.of(text.split("\n", -1));
        var format = lines.size() < 2 ? null : FORMAT_LINE.matcher(lines.get(1));
        if (format == null || !format.matches() || !lines.getFirst().equals("{")) {
            return new RecordReading.Corrupt("line 2 does not contain the format version");
        }
        var version = Integer.parseInt(format.group(1));
        if (version > VERSION) {
            return new RecordReading.Newer(version);
        }
        if (version < 1) {
            return new RecordReading.Corrupt("unknown format " + version);
        }
        try {
            var memberRecord = new Lines(lines).memberRecord();
            return new String(write(memberRecord), StandardCharsets.US_ASCII).equals(text)
                    ? new RecordReading.Present(memberRecord)
                    : new RecordReading.Corrupt("a value is not in canonical form");
        } catch (IllegalArgumentException | DateTimeException e) {
            return new RecordReading.Corrupt(String.valueOf(e.getMessage()));
        }
    }

    private static String quoted(String value) {
        return "\"" + value + "\"";
    }

    private static String hex(long value) {
        return quoted("%016x".formatted(value));
    }

    /// Parses the lines of a record.
    private record Lines(List<String> lines) {
        MemberRecord memberRecord() {
            var expected = FIELDS.size() + 3;
            if (lines.size() != expected
                    || !lines.getLast().isEmpty()
                    || !lines.get(expected - 2).equals("}")) {
                throw new IllegalArgumentException(
                        "the file is truncated or has the wrong number of lines (found %d, expected %d)"
                                .formatted(lines.size() - 1, expected - 1));
            }
            return new MemberRecord(
                    string("managerUid"),
                    string("cluster"),
                    string("clusterUid"),
                    new Incarnation(string("incarnation")),
                    string("member"),
                    optional("memberId").map(MemberId::parse),
                    optional("clusterId").map(text -> Long.parseUnsignedLong(text, 16)),
                    optional(DEVICE).map(Long::parseLong),
                    MemberRecord.State.parse(string("state")),
                    Instant.parse(string("writtenAt")));
        }

        private String string(String field) {
            return optional(field)
                    .orElseThrow(() -> new IllegalArgumentException(field + " has no value"));
        }

        private Optional<String> optional(String field) {
            var value = value(field);
            if (value.equals(NULL)) {
                return Optional.empty();
            }
            var string = STRING.matcher(value);
            if (!string.matches()) {
                throw new IllegalArgumentException(field + " has the invalid value " + value);
            }
            return Optional.of(string.group(1));
        }

        private String value(String field) {
            var index = FIELDS.indexOf(field);
            var line = lines.get(index + 1);
            var start = "  \"" + field + "\": ";
            var end = index == FIELDS.size() - 1 ? "" : ",";
            if (!line.startsWith(start) || !line.endsWith(end)) {
                throw new IllegalArgumentException(
                        "line %d does not contain the field %s".formatted(index + 2, field));
            }
            return line.substring(start.length(), line.length() - end.length());
        }
    }
}
