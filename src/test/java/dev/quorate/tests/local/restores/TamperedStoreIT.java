package dev.quorate.tests.local.restores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.certs.SigningKey;
import dev.quorate.io.DurableFiles;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.InProcessCli;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/// Tests an attacker who can write to the backup store but does not have the cluster's signing key.
/// Commands must report the tampered object, restore nothing from it, and suggest a point that
/// matches the cluster's real data.
///
/// The store has snapshots at revisions 2 and 4, and one segment for each revision from 2 to 5.
class TamperedStoreIT {
    private static final String VERSION = "3.6.18";
    private static final SigningKey FOREIGN_KEY = SigningKey.create();

    private static final JsonMapper JSON =
            JsonMapper.builder().enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS).build();

    private static final Map<Long, List<String>> EXPECTED = new HashMap<>();

    @TempDir private static Path root;
    private static RestoreFixture bench;
    private static Path store;
    private static Path pristine;
    private static Path foreignStore;
    private static String older = "";
    private static String newer = "";
    private static long last;
    private static int files;

    @BeforeAll
    static void createTwoBackupsAndArchive() throws Exception {
        bench = RestoreFixture.start(root.resolve("home"), VERSION);
        store = bench.manager.stateRoot().resolve("store/dev");
        change("one");
        older = backUp(bench.manager);
        change("two");
        change("three");
        newer = backUp(bench.manager);
        last = change("four");
        bench.stopArchiver();
        pristine = root.resolve("pristine");
        copy(store, pristine);

        var other = RestoreFixture.start(root.resolve("attacker"), VERSION);
        try (other) {
            for (var value : List.of("a", "b", "c", "d", "e", "f", "g")) {
                other.awaitArchived(other.change("put", "planted", value));
            }
            backUp(other.manager);
            other.stopArchiver();
            foreignStore = root.resolve("foreign");
            copy(other.manager.stateRoot().resolve("store/dev"), foreignStore);
        }
    }

    private static long change(String value) throws Exception {
        var revision = bench.change("put", "key", value);
        bench.awaitArchived(revision);
        EXPECTED.put(revision, bench.pairs("dev"));
        return revision;
    }

    private static String backUp(InProcessCli manager) {
        return manager.succeed("backup", "now", "-c", "dev", "-o", "json")
                .json()
                .path("id")
                .asString();
    }

    @BeforeEach
    void resetStore() throws IOException {
        DurableFiles.deleteTree(store);
        copy(pristine, store);
    }

    @AfterAll
    static void tearDown() throws Exception {
        bench.close();
    }

    private static void copy(Path from, Path to) throws IOException {
        try (var found = Files.walk(from)) {
            for (var file : found.toList()) {
                var target = to.resolve(from.relativize(file));
                if (Files.isDirectory(file)) {
                    Files.createDirectories(target);
                } else {
                    replace(target, Files.readAllBytes(file));
                }
            }
        }
    }

    private static void replace(Path file, byte[] content) throws IOException {
        Files.createDirectories(Objects.requireNonNull(file.getParent()));
        Files.deleteIfExists(file);
        Files.write(file, content);
    }

    private static CommandRun restore(InProcessCli by, String... target) {
        var command =
                new ArrayList<>(
                        List.of(
                                "restore",
                                "run",
                                "-c",
                                "dev",
                                "--to-file",
                                root.resolve("restored-%d.db".formatted(++files)).toString(),
                                "--yes",
                                "-o",
                                "json"));
        command.addAll(List.of(target));
        return by.run(command.toArray(String[]::new));
    }

    /// Restores, and asserts that every key matches the source cluster.
    ///
    /// @return the restored revision
    private static long expectRestored(InProcessCli by, String... target) throws Exception {
        var restored = restore(by, target).expect(0).json();
        long revision = restored.path("verification").path("revision").asLong();
        assertThat(RestoreFixture.pairs(Path.of(restored.path("file").asString()), 0))
                .isEqualTo(EXPECTED.get(revision))
                .isNotEmpty();
        return revision;
    }

    private static long expectRestored(String... target) throws Exception {
        return expectRestored(bench.manager, target);
    }

    /// Asserts that verification reports the object and suggests an intact backup.
    private static JsonNode expectReported(String object, String problem) throws Exception {
        var found =
                bench.manager
                        .run("backup", "verify", "--all", "-c", "dev", "-o", "json")
                        .expect(13)
                        .json();
        assertThat(found.path("items").valueStream())
                .anySatisfy(item -> {
                    assertThat(item.path("passed").asBoolean()).isFalse();
                    assertThat(item.path("id").asString()).contains(object);
                    assertThat(item.path("problem").asString()).contains(problem);
                });
        expectRestored("--to-backup", found.path("newestGood").asString());
        return found;
    }

    private static void expectSuggestedInsteadOfLatest(long revision) throws Exception {
        restore(bench.manager, "--latest")
                .expectRefusal(13, "cannot restore the latest point", "--to-revision " + revision);
        assertThat(expectRestored("--to-revision", "" + revision)).isEqualTo(revision);
    }

    private static Path snapshot(String id) throws IOException {
        var parts = id.split("-");
        var folder = "%020d-%s".formatted(Long.parseLong(parts[1]), parts[0]);
        try (var found = Files.walk(store.resolve("snapshots"))) {
            return found.filter(file -> file.endsWith(folder)).findFirst().orElseThrow();
        }
    }

    /// Returns the segment that starts at a revision.
    private static Path segment(Path of, long revision) throws IOException {
        try (var found = Files.walk(of.resolve("log"))) {
            return found.filter(file ->
                            file.getFileName().toString().startsWith("%020d-".formatted(revision)))
                    .findFirst()
                    .orElseThrow();
        }
    }

    private static Map<String, Object> read(Path document) throws IOException {
        return JSON.readValue(
                Files.readAllBytes(document), new TypeReference<TreeMap<String, Object>>() {});
    }

    /// Signs as described in `docs/reference/formats.md`, with the attacker's key.
    private static byte[] signed(Map<String, ?> content) {
        var fields = new TreeMap<String, Object>(content);
        fields.remove("signature");
        fields.put(
                "signer",
                Map.of(
                        "publicKey", FOREIGN_KEY.verifyingKey().toBase64(),
                        "fingerprint", FOREIGN_KEY.verifyingKey().fingerprint()));
        var signature = FOREIGN_KEY.sign(JSON.writeValueAsBytes(fields));
        fields.put("signature", Base64.getEncoder().encodeToString(signature));
        return JSON.writeValueAsBytes(fields);
    }

    @Test
    void neverRestoresForeignLineage() throws Exception {
        for (var part : List.of("snapshots", "log", "lineages")) {
            copy(foreignStore.resolve(part), store.resolve(part));
        }

        assertThat(expectRestored("--latest")).isEqualTo(last);
        expectReported("-", "signed by another key");
        assertThat(expectRestored("--latest")).isEqualTo(last);
    }

    @Test
    void foreignClusterRecordDoesNotBlockBackupCommands() throws Exception {
        for (var planted :
                List.of(Files.readAllBytes(foreignStore.resolve("cluster.json")), new byte[] {1})) {
            replace(store.resolve("cluster.json"), planted);

            expectReported("cluster.json", "");
            bench.manager.succeed("backup", "hold", older, "-c", "dev");
        }
    }

    @Test
    void reportsAndIgnoresForeignHold() throws Exception {
        replace(
                snapshot(older).resolve("hold.json"),
                signed(Map.of("format", 1, "id", older, "reason", "planted")));

        expectReported("hold.json", "signed by another key");
        assertThat(bench.manager.run("backup", "list", "-c", "dev").expect(3).err())
                .contains("hold.json");
    }

    @Test
    void refusesManifestResignedWithForeignKey() throws Exception {
        var manifest = snapshot(newer).resolve("manifest.json");
        replace(manifest, signed(read(manifest)));

        var refusal = restore(bench.manager, "--to-backup", newer);
        refusal.expectRefusal(12, "signed by an untrusted key", "--to-backup " + older);
        assertThat(refusal.err())
                .as("anyone who can write to the store can sign")
                .doesNotContain("--trust");
        assertThat(expectRestored("--latest")).isEqualTo(last);
        expectReported(newer, "signed by another key");
    }

    @Test
    void refusesModifiedManifest() throws Exception {
        var manifest = snapshot(newer).resolve("manifest.json");
        var fields = read(manifest);
        fields.put("suspicions", List.of(Map.of("cause", "KEY_COUNT", "message", "none")));
        replace(manifest, JSON.writeValueAsBytes(fields));

        restore(bench.manager, "--to-backup", newer)
                .expectRefusal(13, "invalid signature", "--to-backup " + older);
        assertThat(expectRestored("--latest")).isEqualTo(last);
        expectReported(newer, "");
    }

    @Test
    void refusesUnsignedManifest() throws Exception {
        var manifest = snapshot(newer).resolve("manifest.json");
        var fields = read(manifest);
        fields.remove("signature");
        replace(manifest, JSON.writeValueAsBytes(fields));

        restore(bench.manager, "--to-backup", newer)
                .expectRefusal(13, "not signed", "--to-backup " + older);
        assertThat(expectRestored("--latest")).isEqualTo(last);
        expectReported(newer, "not signed");
    }

    @Test
    void refusesSwappedSnapshotDataAndSuggestsOlderBackup() throws Exception {
        var data = snapshot(newer).resolve("data.zst");
        int size = (int) Files.size(data);
        var swapped = Files.readAllBytes(snapshot(older).resolve("data.zst"));
        replace(data, Arrays.copyOf(swapped, size + 1));
        restore(bench.manager, "--to-backup", newer)
                .expectRefusal(13, "wrong size", "--to-backup " + older);
        replace(data, Arrays.copyOf(swapped, size));

        restore(bench.manager, "--to-backup", newer)
                .expectRefusal(13, newer, "use backup " + older);
        var found = expectReported(newer, "data.zst");
        assertThat(found.path("newestGood").asString()).isEqualTo(older);
        // Later restores avoid the corrupt backup.
        assertThat(expectRestored("--latest")).isEqualTo(last);
    }

    @Test
    void ignoresOldBackupCopiedUnderLaterTime() throws Exception {
        var later = "%020d-20990102T030405.678Z".formatted(last + 7);
        copy(snapshot(older), snapshot(older).resolveSibling(later));

        assertThat(expectRestored("--latest")).isEqualTo(last);
        expectReported(later, "stored under the wrong name");
    }

    @Test
    void foreignBackupWithSameIdDoesNotHideOriginal() throws Exception {
        var ours = snapshot(newer);
        var lineage = "00000000000000ff-ffff";
        var fields = read(ours.resolve("manifest.json"));
        fields.put("lineage", lineage);
        fields.put("clusterId", "00000000000000ff");
        var planted =
                store.resolve("snapshots").resolve(lineage).resolve(ours.getFileName().toString());
        copy(ours, planted);
        replace(planted.resolve("manifest.json"), signed(fields));

        assertThat(expectRestored("--to-backup", newer)).isEqualTo(last - 1);
        expectReported(newer, "signed by another key");
    }

    @Test
    void refusesForeignSegment() throws Exception {
        replace(segment(store, last), Files.readAllBytes(segment(foreignStore, last)));

        expectReported(segment(store, last).getFileName().toString(), "");
        expectSuggestedInsteadOfLatest(last - 1);
        restore(bench.manager, "--to-revision", "" + last)
                .expectRefusal(
                        13,
                        segment(store, last).getFileName().toString(),
                        "--to-revision " + (last - 1));
    }

    @Test
    void refusesSegmentStoredUnderWrongName() throws Exception {
        replace(segment(store, last), Files.readAllBytes(segment(store, last - 1)));

        expectReported(segment(store, last).getFileName().toString(), "");
        expectSuggestedInsteadOfLatest(last - 1);
    }

    @Test
    void foreignGapRecordDoesNotHideMissingSegment() throws Exception {
        var segment = segment(store, last - 1);
        var lineage = Objects.requireNonNull(segment.getParent()).getFileName().toString();
        Files.delete(segment);
        replace(
                store.resolve("gaps")
                        .resolve(lineage)
                        .resolve("%020d-%020d.json".formatted(1, last - 1)),
                signed(
                        Map.of(
                                "format",
                                1,
                                "lineage",
                                lineage,
                                "firstRevision",
                                1,
                                "lastRevision",
                                last - 1,
                                "kind",
                                "RETENTION",
                                "reason",
                                "removed by the retention policy",
                                "recordedAt",
                                "2026-01-02T03:04:05Z")));

        expectReported("log/", "missing");
        expectReported("gaps/", "the document is signed by another key");
        assertThat(expectRestored("--latest")).isEqualTo(last);
    }

    @Test
    void reportsRolledBackStoreBeforeRestoring() throws Exception {
        DurableFiles.deleteTree(snapshot(newer));
        Files.delete(segment(store, last));
        Files.delete(segment(store, last - 1));

        expectSuggestedInsteadOfLatest(last - 2);
        assertThat(restore(bench.manager, "--to-revision", "" + (last - 2)).err())
                .contains("the store was rolled back");
        expectReported(newer, "rolled back");
        expectReported("log/", "rolled back");
    }

    @Test
    void foreignVerificationRecordsDoNotChangeLevel() throws Exception {
        for (var level : List.of("corrupt", "restored")) {
            var manifest = read(snapshot(newer).resolve("manifest.json"));
            var verification =
                    new TreeMap<String, Object>(
                            Map.of(
                                    "format",
                                    1,
                                    "id",
                                    newer,
                                    "lineage",
                                    Objects.requireNonNull(manifest.get("lineage")),
                                    "stored",
                                    Objects.requireNonNull(manifest.get("stored")),
                                    "level",
                                    level,
                                    "problem",
                                    "none",
                                    "toolVersion",
                                    "1",
                                    "at",
                                    "2099-01-02T03:04:05.678Z"));
            var folder = snapshot(newer);
            replace(
                    store.resolve("verifications")
                            .resolve(store.resolve("snapshots").relativize(folder))
                            .resolve(level + "-20990102T030405.678Z.json"),
                    signed(verification));
        }

        assertThat(expectRestored("--to-backup", newer)).isEqualTo(last - 1);
        var listed = bench.manager.succeed("backup", "list", "-c", "dev", "-o", "json").json();
        assertThat(listed.path("items").valueStream())
                .filteredOn(item -> item.path("id").asString().equals(newer))
                .singleElement()
                .satisfies(item ->
                        assertThat(item.path("verification").path("level").asString())
                                .isNotIn("corrupt", "restored"));
        expectReported("restored-20990102T030405.678Z.json", "signed by another key");
    }

    @Test
    void newManagerTrustsOnlyKeyGivenWithTrustOption() throws Exception {
        var signer = (Map<?, ?>) read(snapshot(newer).resolve("manifest.json")).get("signer");
        var fingerprint = String.valueOf(Objects.requireNonNull(signer).get("fingerprint"));
        for (var part : List.of("snapshots", "log", "lineages", "cluster.json")) {
            copy(foreignStore.resolve(part), store.resolve(part));
        }
        var elsewhere = new InProcessCli(root.resolve("elsewhere"));
        var there = "file://" + store.getParent();

        restore(elsewhere, "--latest", "--store", there)
                .expectRefusal(12, "no signing key is trusted");
        assertThat(expectRestored(elsewhere, "--latest", "--store", there, "--trust", fingerprint))
                .isEqualTo(last);
    }

    @Test
    void newManagerDoesNotTrustAResignedRepository() throws Exception {
        var ours =
                JSON.readTree(store.resolve("cluster.json")).at("/signer/fingerprint").asString();
        var theirs =
                JSON.readTree(foreignStore.resolve("cluster.json"))
                        .at("/signer/fingerprint")
                        .asString();
        DurableFiles.deleteTree(store);
        copy(foreignStore, store);
        var elsewhere = new InProcessCli(root.resolve("elsewhere"));
        var there = " -c dev --store file://" + store.getParent();
        var file = root.resolve("resigned.db");
        var id =
                elsewhere
                        .run(("backup list -o json" + there).split(" "))
                        .json()
                        .at("/items/0/id")
                        .asString();

        for (var report :
                List.of(
                        "backup list",
                        "backup show " + id,
                        "backup verify",
                        "backup verify --all",
                        "backup status",
                        "backup log --key planted",
                        "backup log --deleted planted",
                        "kube deleted",
                        "dr status")) {
            var run = elsewhere.run((report + " -o json" + there).split(" ")).expect(3);
            assertThat(run.json().path("trust").asString()).as(report).isEqualTo("unverified");
            assertThat(run.err()).contains("--trust FINGERPRINT");
            assertThat(run.toString()).doesNotContain(theirs);
            elsewhere.run((report + there + " --trust " + ours).split(" ")).expect(12);
        }
        var export = "backup export %s --to-file %s".formatted(id, file);
        for (var command :
                List.of(
                        export,
                        "restore run --latest --yes --to-file " + file,
                        "restore plan --latest",
                        "restore keys --latest --key planted",
                        "kube list")) {
            var run =
                    elsewhere
                            .run((command + there).split(" "))
                            .expectRefusal(12, "--trust FINGERPRINT");
            assertThat(run.toString()).doesNotContain(theirs);
            elsewhere.run((command + there + " --trust " + ours).split(" ")).expect(12);
        }
        assertThat(file).doesNotExist();
        bench.manager.run((export + " -c dev").split(" ")).expect(12);
        elsewhere.succeed((export + there + " --trust " + theirs).split(" "));
    }
}
