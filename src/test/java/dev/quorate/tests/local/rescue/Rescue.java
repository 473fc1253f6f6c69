package dev.quorate.tests.local.rescue;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.etcd.proto.KeyValue;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.PlainMember;

import tools.jackson.databind.JsonNode;

import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

/// A run of `dr rescue`, and what a real etcd serves from the file that the run wrote.
record Rescue(List<DamagedDirectory> inputs, CommandRun run, ServedState served) {
    static final String NOTHING = "nothing usable";

    /// Runs the command without a state directory.
    static CommandRun command(Path scratch, Object... arguments) {
        var all =
                Stream.concat(
                        Stream.of("dr", "rescue"), Stream.of(arguments).map(Object::toString));
        return new InProcessCli(scratch.resolve("no-state")).run(all.toArray(String[]::new));
    }

    static Rescue of(DamagedDirectory input, String... flags) throws Exception {
        return of(List.of(input), flags);
    }

    /// Rescues the directories, and asserts that the report and the exit code describe the file.
    static Rescue of(List<DamagedDirectory> inputs, String... flags) throws Exception {
        var scratch =
                Files.createTempDirectory(inputs.getFirst().path().resolveSibling(""), "rescue");
        var file = scratch.resolve("rescued.db");
        var arguments = new ArrayList<Object>(List.of("--to-file", file, "-o", "json"));
        inputs.forEach(input -> arguments.add(input.path()));
        arguments.addAll(List.of(flags));
        var run = command(scratch, arguments.toArray());
        if (run.exitCode() == 13) {
            assertThat(file).doesNotExist();
            return new Rescue(inputs, run, new ServedState(0, Map.of(), List.of(), 0));
        }
        assertThat(file).as("%s: %s", inputs, run).exists();
        var report = run.json();
        run.expect(report.path("verdict").asString().equals("exact") ? 0 : 3);
        assertThat(report.path("notes").toString()).contains("no checksum", "without a trace");
        try (var member =
                PlainMember.restore(
                        EtcdTestBinaries.of(inputs.getFirst().cluster().version()),
                        scratch,
                        file)) {
            var served = ServedState.read(member.channel());
            assertThat(
                            Stream.of("revision", "keys", "hashKv")
                                    .map(field -> report.path(field).asLong()))
                    .as("revision, keys and HashKV of %s: %s", inputs, run)
                    .containsExactly(
                            served.revision(), (long) served.keys().size(), served.hashKv());
            return new Rescue(inputs, run, served);
        }
    }

    JsonNode report() {
        return run.json();
    }

    String verdict() {
        return run.exitCode() == 13 ? NOTHING : report().path("verdict").asString();
    }

    List<String> findings() {
        return report().path("damage")
                .valueStream()
                .map(finding -> finding.path("kind").asString())
                .toList();
    }

    /// Asserts one of these verdicts, and that the verdict is true.
    Rescue expect(String... verdicts) {
        assertThat(verdict()).as("verdict of %s", this).isIn((Object[]) verdicts);
        return expectTrueVerdict();
    }

    /// Asserts that the verdict is not better than the truth. Only flipped bits are excused.
    Rescue expectTrueVerdict() {
        var truth = cluster().truth();
        switch (verdict()) {
            case "exact" -> {
                assertThat(served.revision())
                        .as("revision of %s", this)
                        .isEqualTo(truth.revision());
                assertThat(served.leases()).as("leases of %s", this).isEqualTo(truth.leases());
                expectRecordsAt(truth.revision());
                if (!has(Damage.DB_BITFLIP)) {
                    assertThat(served.hashKv()).as("HashKV of %s", this).isEqualTo(truth.hashKv());
                }
            }
            case "exact-to-revision" -> expectRecordsAt(served.revision());
            case "doubtful", "partial" -> {
                if (!report().at("/doubtful/included").asBoolean()) {
                    expectNoStaleKey();
                } else if (verdict().equals("doubtful")) {
                    expectNone("missing", missing());
                }
            }
            default -> assertThat(verdict()).isIn("unproven", NOTHING);
        }
        return this;
    }

    /// Asserts that the file has the true keys of a revision, with their revisions, versions and
    /// leases.
    void expectRecordsAt(long revision) {
        assertThat(revision)
                .as("revision of %s", this)
                .isLessThanOrEqualTo(cluster().truth().revision());
        var expected = cluster().history().at(revision);
        expectNone(
                "missing",
                expected.keySet().stream().filter(key -> !served.keys().containsKey(key)).toList());
        expectNone(
                "different",
                differing(
                        expected,
                        (a, b) ->
                                sameValue(a, b)
                                        && a.toBuilder().setValue(b.getValue()).build().equals(b)));
    }

    Rescue expectNoStaleKey() {
        expectNone("stale or resurrected", differing(expectedKeys(), this::sameValue));
        return this;
    }

    Rescue expectKeys(List<String> required) {
        expectNone(
                "missing",
                required.stream().filter(key -> !served.keys().containsKey(key)).toList());
        return this;
    }

    List<String> missing() {
        return expectedKeys().keySet().stream()
                .filter(key -> !served.keys().containsKey(key))
                .toList();
    }

    void expectNone(String what, List<String> keys) {
        assertThat(keys.stream().limit(10).map(this::describe))
                .as("%d keys are %s in %s", keys.size(), what, this)
                .isEmpty();
    }

    private String describe(String key) {
        var revisions =
                cluster().history().changes().stream()
                        .filter(change -> change.getKey().toStringUtf8().equals(key))
                        .map(change ->
                                change.getModRevision()
                                        + (change.getVersion() == 0 ? " (deleted)" : ""));
        var found =
                served.keys().containsKey(key)
                        ? "from revision " + served.keys().get(key).getModRevision()
                        : "absent";
        return "%s: %s, changed at %s".formatted(key, found, revisions.toList());
    }

    /// A damaged log can end the result at an earlier revision.
    private Map<String, KeyValue> expectedKeys() {
        return has(Damage.WAL_TORN) || has(Damage.WAL_CRC)
                ? cluster().history().at(served.revision())
                : cluster().truth().keys();
    }

    private List<String> differing(
            Map<String, KeyValue> expected, BiPredicate<KeyValue, KeyValue> same) {
        return served.keys().entrySet().stream()
                .filter(found ->
                        !same.test(
                                found.getValue(),
                                expected.getOrDefault(
                                        found.getKey(), KeyValue.getDefaultInstance())))
                .map(Map.Entry::getKey)
                .toList();
    }

    private boolean sameValue(KeyValue a, KeyValue b) {
        return a.getValue().equals(b.getValue())
                || (has(Damage.DB_BITFLIP)
                        && new BigInteger(1, a.getValue().toByteArray())
                                        .xor(new BigInteger(1, b.getValue().toByteArray()))
                                        .bitCount()
                                == 1);
    }

    private boolean has(Damage kind) {
        return inputs.stream().anyMatch(input -> input.damage().contains(kind));
    }

    private KilledCluster cluster() {
        return inputs.getFirst().cluster();
    }

    @Override
    public String toString() {
        var output = run.toString();
        return "%s%n%s".formatted(inputs, output.substring(0, Math.min(output.length(), 3_000)));
    }
}
