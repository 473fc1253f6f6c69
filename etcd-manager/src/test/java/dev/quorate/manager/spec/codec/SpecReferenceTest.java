package dev.quorate.manager.spec.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.value.ByteSize;
import dev.quorate.manager.spec.value.DurationText;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.yaml.SectionSchema;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/// Checks that the cluster spec reference matches the reader.
class SpecReferenceTest {
    private static final String PAGE = page();
    private static final Pattern ROW =
            Pattern.compile("^\\| `([^`]+)` \\| [^|]+ \\| ([^|]+) \\|[^|]*\\|$", Pattern.MULTILINE);
    private static final Pattern EXAMPLE = Pattern.compile("(?s)```yaml\\n(.*?)```");

    @Test
    void documentsExactlyTheSupportedFields() {
        var read = new TreeSet<String>();
        for (var part : SectionSchema.ALL) {
            part.keys().forEach(key -> read.add(path(part, key)));
        }

        assertThat(defaults().keySet()).containsExactlyInAnyOrderElementsOf(read);
    }

    @Test
    void documentsReservedFields() {
        var section = PAGE.substring(PAGE.indexOf("## Reserved fields"));

        for (var part : SectionSchema.ALL) {
            assertThat(part.reserved().keySet())
                    .allSatisfy(key ->
                            assertThat(section)
                                    .containsAnyOf(
                                            "`" + path(part, key) + "`",
                                            part.equals(SectionSchema.RETENTION)
                                                    ? "`" + key + "`"
                                                    : "`-`"));
        }
    }

    @Test
    void documentsCorrectDefaults() {
        assertThat(defaults())
                .containsEntry("spec.version", "`" + EtcdVersion.DEFAULT + "`")
                .containsEntry("spec.etcd.quota", "`" + EtcdDecoder.QUOTA_DEFAULT + "`")
                .containsEntry(
                        "spec.tls.leafValidity",
                        "`" + new DurationText(SpecDecoder.TLS_DEFAULT.leafValidity()) + "`")
                .containsEntry(
                        "spec.tls.caValidity",
                        "`" + new DurationText(SpecDecoder.TLS_DEFAULT.caValidity()) + "`")
                .containsEntry(
                        "spec.replacement.automatic",
                        "`" + ReplacementDecoder.DEFAULT.automatic() + "`")
                .containsEntry(
                        "spec.replacement.grace.dataLost",
                        "`" + new DurationText(ReplacementDecoder.DEFAULT.dataLost()) + "`")
                .containsEntry(
                        "spec.replacement.grace.hostLost",
                        "`" + new DurationText(ReplacementDecoder.DEFAULT.hostLost()) + "`")
                .containsEntry(
                        "spec.replacement.maxPerDay",
                        "`" + ReplacementDecoder.DEFAULT.maxPerDay() + "`")
                .containsEntry(
                        "spec.backup.retention.keep",
                        "`" + BackupDecoder.RETENTION_DEFAULT.keep() + "`")
                .containsEntry(
                        "spec.backup.retention.window",
                        "`" + new DurationText(BackupDecoder.RETENTION_DEFAULT.window()) + "`")
                .containsEntry(
                        "spec.backup.retention.daily",
                        "`" + BackupDecoder.RETENTION_DEFAULT.daily() + "`")
                .containsEntry(
                        "spec.backup.retention.weekly",
                        "`" + BackupDecoder.RETENTION_DEFAULT.weekly() + "`")
                .containsEntry(
                        "spec.backup.archive.flushEvery",
                        "`" + new DurationText(BackupDecoder.FLUSH_DEFAULT.flushEvery()) + "`")
                .containsEntry(
                        "spec.backup.archive.flushBytes",
                        "`" + new ByteSize(BackupDecoder.FLUSH_DEFAULT.flushBytes()) + "`")
                .containsEntry(
                        "spec.backup.snapshots.cron",
                        "`" + ScheduleDecoder.SNAPSHOTS_DEFAULT.cron().text() + "`")
                .containsEntry(
                        "spec.backup.verification.cron",
                        "`" + ScheduleDecoder.VERIFICATION_DEFAULT.schedule().cron().text() + "`")
                .containsEntry(
                        "spec.backup.snapshots.timeZone", "`" + ScheduleDecoder.ZONE_DEFAULT + "`")
                .containsEntry(
                        "spec.backup.verification.share",
                        "`" + ScheduleDecoder.SHARE_DEFAULT + "%`")
                .containsEntry("spec.etcd.clientPort", "`" + port(HostDefaults.NONE, true) + "`")
                .containsEntry("spec.etcd.peerPort", "`" + port(HostDefaults.NONE, false) + "`");
    }

    @Test
    void marksRequiredFields() {
        var smallest =
                """
                apiVersion: quorate.dev/v1
                kind: EtcdCluster
                metadata: {name: dev}
                spec: {members: 1, hosts: [{name: h, local: true, dataDir: /srv/etcd}]}
                """;

        assertThat(new SpecText(smallest).problems()).isEmpty();
        assertThat(defaults())
                .allSatisfy((field, otherwise) ->
                        assertThat(otherwise.equals("required"))
                                .as(field)
                                .isEqualTo(
                                        smallest.contains(
                                                        field.substring(field.lastIndexOf('.') + 1)
                                                                + ":")
                                                && !field.endsWith(".dataDir")
                                                && !field.endsWith(".local")));
    }

    @Test
    void exampleIsValid() {
        var example = EXAMPLE.matcher(PAGE);

        assertThat(example.find()).isTrue();
        assertThat(new SpecText(example.group(1)).problems()).isEmpty();
    }

    private static int port(HostDefaults defaults, boolean client) {
        return (client ? defaults.clientPort() : defaults.peerPort()).orElseThrow();
    }

    private static String path(SectionSchema part, String key) {
        return part.equals(SectionSchema.DOCUMENT) ? key : part.path() + "." + key;
    }

    /// Returns the Default column by field name.
    private static Map<String, String> defaults() {
        var rows = new TreeMap<String, String>();
        ROW.matcher(PAGE).results().forEach(row -> rows.put(row.group(1), row.group(2).strip()));
        return rows;
    }

    private static String page() {
        try {
            return Files.readString(Path.of("../docs/reference/specification.md"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
