package dev.quorate.tests.restores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.certs.SigningKey;
import dev.quorate.io.DurableFiles;
import dev.quorate.tests.fixture.CommandRun;
import dev.quorate.tests.fixture.InProcessCli;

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
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/// Somebody has a writer's credentials for the store, and not the cluster's key. What commands say
/// then: the object is named, nothing of it is restored, and what is offered instead is what the
/// cluster had.
///
/// The store has a snapshot at revision 2, another at 4, and a segment for each of the revisions 2
/// to 5.
class AttackIT {
    private static final String VERSION = "3.6.16";
    private static final SigningKey STRANGER = SigningKey.create();

    private static final JsonMapper JSON =
            JsonMapper.builder().enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS).build();

    private static final Map<Long, List<String>> TRUTHS = new HashMap<>();

    @TempDir private static Path root;
    private static PointBench bench;
    private static Path store;
    private static Path kept;
    private static Path strangers;
    private static String older = "";
    private static String newer = "";
    private static long last;
    private static int files;

    @BeforeAll
    static void twoBackupsAndTheChangesBehindThem() throws Exception {
        bench = PointBench.start(root.resolve("home"), VERSION);
        store = bench.manager.home().resolve("store/dev");
        change("one");
        older = backUp(bench.manager);
        change("two");
        change("three");
        newer = backUp(bench.manager);
        last = change("four");
        bench.archiveNoMore();
        kept = root.resolve("kept");
        copy(store, kept);

        var other = PointBench.start(root.resolve("stranger"), VERSION);
        try (other) {
            for (var value : List.of("a", "b", "c", "d", "e", "f", "g")) {
                other.awaitArchived(other.change("put", "planted", value));
            }
            backUp(other.manager);
            other.archiveNoMore();
            strangers = root.resolve("strangers");
            copy(other.manager.home().resolve("store/dev"), strangers);
        }
    }

    private static long change(String value) throws Exception {
        var revision = bench.change("put", "key", value);
        bench.awaitArchived(revision);
        TRUTHS.put(revision, bench.pairs("dev"));
        return revision;
    }

    private static String backUp(InProcessCli manager) {
        return manager.succeed("backup", "now", "-c", "dev", "-o", "json")
                .json()
                .path("id")
                .asString();
    }

    @BeforeEach
    void asItWas() throws IOException {
        DurableFiles.deleteTree(store);
        copy(kept, store);
    }

    @AfterAll
    static void end() throws Exception {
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

    /// @return the revision that came back, with every key as the cluster had it
    private static long expectTruth(InProcessCli by, String... target) throws Exception {
        var restored = restore(by, target).expect(0).json();
        long revision = restored.path("verification").path("revision").asLong();
        assertThat(PointBench.pairs(Path.of(restored.path("file").asString()), 0))
                .isEqualTo(TRUTHS.get(revision))
                .isNotEmpty();
        return revision;
    }

    private static long expectTruth(String... target) throws Exception {
        return expectTruth(bench.manager, target);
    }

    /// That a look at the store names it, and offers something that is as it was.
    private static JsonNode expectNamed(String object, String problem) throws Exception {
        var found =
                bench.manager
                        .run("backup", "verify", "--all", "-c", "dev", "-o", "json")
                        .expect(13)
                        .json();
        assertThat(found.path("items").valueStream())
                .anySatisfy(item -> {
                    assertThat(item.path("ok").asBoolean()).isFalse();
                    assertThat(item.path("id").asString()).contains(object);
                    assertThat(item.path("problem").asString()).contains(problem);
                });
        expectTruth("--to-snapshot", found.path("newestGood").asString());
        return found;
    }

    private static void expectOfferedInsteadOfTheLatest(long revision) throws Exception {
        restore(bench.manager, "--latest")
                .expectRefusal(13, "cannot restore the latest point", "--to-revision " + revision);
        assertThat(expectTruth("--to-revision", "" + revision)).isEqualTo(revision);
    }

    private static Path snapshot(String id) throws IOException {
        var parts = id.split("-");
        var folder = "%020d-%s".formatted(Long.parseLong(parts[1]), parts[0]);
        try (var found = Files.walk(store.resolve("snapshots"))) {
            return found.filter(file -> file.endsWith(folder)).findFirst().orElseThrow();
        }
    }

    /// The segment that begins with a revision.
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

    /// Signs as `docs/formats.md` says, with another key.
    private static byte[] signed(Map<String, ?> content) {
        var fields = new TreeMap<String, Object>(content);
        fields.remove("signature");
        fields.put(
                "signer",
                Map.of(
                        "publicKey", STRANGER.verifyingKey().toBase64(),
                        "fingerprint", STRANGER.verifyingKey().fingerprint()));
        var signature = STRANGER.sign(JSON.writeValueAsBytes(fields));
        fields.put("signature", Base64.getEncoder().encodeToString(signature));
        return JSON.writeValueAsBytes(fields);
    }

    @Test
    void aClusterOfAStrangerBesideOursIsNeverTakenForIt() throws Exception {
        for (var part : List.of("snapshots", "log", "lineages")) {
            copy(strangers.resolve(part), store.resolve(part));
        }

        assertThat(expectTruth("--latest")).isEqualTo(last);
        expectNamed("-", "signed by another key");
        assertThat(expectTruth("--latest")).isEqualTo(last);
    }

    @Test
    void aCardOfAStrangerKeepsNobodyFromOurBackups() throws Exception {
        for (var planted :
                List.of(Files.readAllBytes(strangers.resolve("cluster.json")), new byte[] {1})) {
            replace(store.resolve("cluster.json"), planted);

            expectNamed("cluster.json", "");
            bench.manager.succeed("backup", "hold", older, "-c", "dev");
        }
    }

    @Test
    void aHoldOfAStrangerIsNamedAndHoldsNothing() throws Exception {
        replace(
                snapshot(older).resolve("hold.json"),
                signed(Map.of("format", 1, "id", older, "reason", "planted")));

        expectNamed("hold.json", "signed by another key");
        assertThat(bench.manager.run("backup", "list", "-c", "dev").expect(3).err())
                .contains("hold.json");
    }

    @Test
    void aManifestThatAStrangerSignedAnewIsRefused() throws Exception {
        var manifest = snapshot(newer).resolve("manifest.json");
        replace(manifest, signed(read(manifest)));

        restore(bench.manager, "--to-snapshot", newer)
                .expectRefusal(12, "signed by the untrusted key", "--to-snapshot " + older);
        assertThat(expectTruth("--latest")).isEqualTo(last);
        expectNamed(newer, "signed by another key");
    }

    @Test
    void aManifestThatWasChangedIsRefused() throws Exception {
        var manifest = snapshot(newer).resolve("manifest.json");
        var fields = read(manifest);
        fields.put("suspicions", List.of("none"));
        replace(manifest, JSON.writeValueAsBytes(fields));

        restore(bench.manager, "--to-snapshot", newer)
                .expectRefusal(13, "invalid signature", "--to-snapshot " + older);
        assertThat(expectTruth("--latest")).isEqualTo(last);
        expectNamed(newer, "");
    }

    @Test
    void aManifestWithoutASignatureIsRefused() throws Exception {
        var manifest = snapshot(newer).resolve("manifest.json");
        var fields = read(manifest);
        fields.remove("signature");
        replace(manifest, JSON.writeValueAsBytes(fields));

        restore(bench.manager, "--to-snapshot", newer)
                .expectRefusal(13, "not signed", "--to-snapshot " + older);
        assertThat(expectTruth("--latest")).isEqualTo(last);
        expectNamed(newer, "not signed");
    }

    @Test
    void theDataOfAnotherBackupIsRefusedAndAnOlderOneOffered() throws Exception {
        replace(
                snapshot(newer).resolve("data.zst"),
                Files.readAllBytes(snapshot(older).resolve("data.zst")));

        restore(bench.manager, "--to-snapshot", newer)
                .expectRefusal(13, newer, "use backup " + older);
        var found = expectNamed(newer, "data.zst");
        assertThat(found.path("newestGood").asString()).isEqualTo(older);
        // From now on another way is taken.
        assertThat(expectTruth("--latest")).isEqualTo(last);
    }

    @Test
    void anOldBackupUnderALaterTimeIsNoNewerOne() throws Exception {
        var later = "%020d-20990102T030405.678Z".formatted(last + 7);
        copy(snapshot(older), snapshot(older).resolveSibling(later));

        assertThat(expectTruth("--latest")).isEqualTo(last);
        expectNamed(later, "stored under the wrong name");
    }

    @Test
    void aBackupOfAStrangerWithTheIdOfOursDoesNotHideIt() throws Exception {
        var ours = snapshot(newer);
        var lineage = "00000000000000ff-ffff";
        var fields = read(ours.resolve("manifest.json"));
        fields.put("lineage", lineage);
        fields.put("clusterId", "00000000000000ff");
        var planted =
                store.resolve("snapshots").resolve(lineage).resolve(ours.getFileName().toString());
        copy(ours, planted);
        replace(planted.resolve("manifest.json"), signed(fields));

        assertThat(expectTruth("--to-snapshot", newer)).isEqualTo(last - 1);
        expectNamed(newer, "signed by another key");
    }

    @Test
    void aSegmentOfAStrangerInThePlaceOfOursIsNotRead() throws Exception {
        replace(segment(store, last), Files.readAllBytes(segment(strangers, last)));

        expectNamed(segment(store, last).getFileName().toString(), "");
        expectOfferedInsteadOfTheLatest(last - 1);
        restore(bench.manager, "--to-revision", "" + last)
                .expectRefusal(
                        13,
                        segment(store, last).getFileName().toString(),
                        "--to-revision " + (last - 1));
    }

    @Test
    void aSegmentOfOursInThePlaceOfAnotherIsNotRead() throws Exception {
        replace(segment(store, last), Files.readAllBytes(segment(store, last - 1)));

        expectNamed(segment(store, last).getFileName().toString(), "");
        expectOfferedInsteadOfTheLatest(last - 1);
    }

    @Test
    void aGapThatAStrangerRecordedExplainsNothing() throws Exception {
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
                                "first",
                                1,
                                "last",
                                last - 1,
                                "reason",
                                "removed by the retention policy",
                                "recordedAt",
                                "2026-01-02T03:04:05Z")));

        expectNamed("log/", "missing");
        expectNamed("gaps/", "not signed by the cluster's key");
        assertThat(expectTruth("--latest")).isEqualTo(last);
    }

    @Test
    void aStoreThatWasSetBackIsNamedBeforeAnythingIsRestored() throws Exception {
        DurableFiles.deleteTree(snapshot(newer));
        Files.delete(segment(store, last));
        Files.delete(segment(store, last - 1));

        expectOfferedInsteadOfTheLatest(last - 2);
        assertThat(restore(bench.manager, "--to-revision", "" + (last - 2)).err())
                .contains("the store was rolled back");
        expectNamed(newer, "rolled back");
        expectNamed("log/", "rolled back");
    }

    @Test
    void whatAStrangerSaysOfABackupNeitherDamnsNorProvesIt() throws Exception {
        for (var level : List.of("corrupt", "restored")) {
            var manifest = read(snapshot(newer).resolve("manifest.json"));
            var proof =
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
                    signed(proof));
        }

        assertThat(expectTruth("--to-snapshot", newer)).isEqualTo(last - 1);
        var listed = bench.manager.succeed("backup", "list", "-c", "dev", "-o", "json").json();
        assertThat(listed.path("items").valueStream())
                .filteredOn(item -> item.path("id").asString().equals(newer))
                .singleElement()
                .satisfies(item ->
                        assertThat(item.path("verification").path("level").asString())
                                .isNotIn("corrupt", "restored"));
        expectNamed("restored-20990102T030405.678Z.json", "signed by another key");
    }

    @Test
    void aManagerThatNeverSawTheClusterBelievesTheKeyThatAPersonNames() throws Exception {
        var signer = (Map<?, ?>) read(snapshot(newer).resolve("manifest.json")).get("signer");
        var fingerprint = String.valueOf(Objects.requireNonNull(signer).get("fingerprint"));
        for (var part : List.of("snapshots", "log", "lineages", "cluster.json")) {
            copy(strangers.resolve(part), store.resolve(part));
        }
        var elsewhere = new InProcessCli(root.resolve("elsewhere"));
        var there = "file://" + store.getParent();

        restore(elsewhere, "--latest", "--store", there)
                .expectRefusal(12, "signed by the untrusted key");
        assertThat(expectTruth(elsewhere, "--latest", "--store", there, "--trust", fingerprint))
                .isEqualTo(last);
    }
}
