package dev.quorate.tests.local.model;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Checkout;
import dev.quorate.manager.simulation.Recording;
import dev.quorate.tests.support.EtcdTestBinaries;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// Runs the same sequences on the simulation's etcd model and on real etcd, and compares each step.
class ModelAgainstEtcdIT {
    private static final int SEQUENCES = 85;

    @TempDir Path directory;

    @Test
    void modelMatchesEtcdOnSampledSequences() throws Exception {
        var recorded = new ArrayList<Recording>();
        for (var version : EtcdTestBinaries.SUPPORTED) {
            recorded.addAll(Recording.load(version).subList(0, Recording.SAMPLE_COUNT));
        }
        agrees(recorded);
    }

    @Test
    @Tag("explore")
    void modelMatchesEtcdOnRemainingSequences() throws Exception {
        var recorded = new ArrayList<Recording>();
        for (var version : EtcdTestBinaries.SUPPORTED) {
            var all = Recording.load(version);
            recorded.addAll(all.subList(Recording.SAMPLE_COUNT, all.size()));
        }
        agrees(recorded);
    }

    private void agrees(List<Recording> recorded) throws Exception {
        try (var runner = new SequenceRunner(directory)) {
            var results = runner.play(recorded);
            System.out.println(runner.summary());
            var differences =
                    results.stream().flatMap(result -> result.difference().stream()).toList();
            assertThat(differences).as(String.join("\n", differences)).isEmpty();
            assertThat(results)
                    .as("conclusive sequences")
                    .hasSizeGreaterThanOrEqualTo(recorded.size() * 19 / 20);
        }
    }

    /// With `-Dmodel.record=true`, generates sequences and records etcd's responses in the test
    /// resources. Skips sequences whose recording is up to date.
    @Test
    @EnabledIfSystemProperty(named = "model.record", matches = "true")
    void recordsEtcdResponses() throws Exception {
        try (var runner = new SequenceRunner(directory)) {
            for (var version : EtcdTestBinaries.SUPPORTED) {
                var drawn = new ArrayList<Recording>();
                var count = Integer.getInteger("model.sequences", SEQUENCES);
                for (var seed = firstSeed(version); drawn.size() < count; seed++) {
                    Recording.generate(version, seed).ifPresent(drawn::add);
                }
                var known = known(version);
                var results =
                        runner.play(drawn.stream().filter(each -> !known.contains(each)).toList());
                var answered = new ArrayList<>(drawn);
                answered.retainAll(known);
                results.forEach(result -> answered.add(result.etcd()));
                answered.sort(Comparator.comparingLong(Recording::seed));
                save(version, answered);
                results.forEach(result -> result.difference().ifPresent(System.out::println));
            }
            System.out.println(runner.summary());
        }
    }

    /// Gives each version different sequences.
    private static long firstSeed(String version) {
        return 1 + 1_000L * EtcdTestBinaries.SUPPORTED.indexOf(version);
    }

    private static void save(String version, List<Recording> answered) throws IOException {
        var text =
                new StringBuilder(
                        """
                        # Results recorded from etcd %s, one line per action (see docs/development/simulation.md).
                        # In member lists, * marks the leader, ~ a learner and ? an unstarted member.
                        """
                                .formatted(version));
        answered.forEach(recording -> text.append('\n').append(recording.text()));
        Files.writeString(file(version), text);
    }

    private static List<Recording> known(String version) throws IOException {
        return Files.exists(file(version))
                ? Recording.parse(Files.readAllLines(file(version)))
                : List.of();
    }

    private static Path file(String version) {
        return Checkout.ROOT
                .resolve("etcd-manager/core/src/test/resources/dev/quorate/manager/simulation")
                .resolve("recorded-" + version + ".txt");
    }
}
