package dev.quorate.manager.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.value.EtcdVersion;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.FieldSource;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Compares the model with results recorded from real etcd.
@Tag("simulation")
class RecordingTest {
    static final List<String> VERSIONS = List.of("3.4.23", "3.5.37", "3.6.18", "3.7.5");

    private static final int SEQUENCES_MIN = 75;

    @ParameterizedTest
    @FieldSource("VERSIONS")
    void modelMatchesRecordedEtcdResults(String version) throws Exception {
        var recorded = Recording.load(version);
        var differences = new ArrayList<String>();

        for (var etcd : recorded) {
            var model = etcd.on(new ModelCluster(version, etcd.initialMembers(), etcd.slots()));
            etcd.difference("etcd", model, "model").ifPresent(differences::add);
        }

        assertThat(differences).as(String.join("\n", differences)).isEmpty();
        assertThat(recorded).hasSizeGreaterThanOrEqualTo(SEQUENCES_MIN);
    }

    @ParameterizedTest
    @EnumSource
    void recordingsDetectMutatedRule(RuleMutation wrong) throws Exception {
        var shown = firstDifference(wrong);

        shown.ifPresent(System.out::println);
        assertThat(shown).as(wrong.name()).isPresent();
    }

    private static Optional<String> firstDifference(RuleMutation wrong) throws Exception {
        for (var version : VERSIONS) {
            var rules = wrong.of(EtcdVersion.parse(version));
            for (var etcd : Recording.load(version)) {
                var model =
                        etcd.on(
                                new ModelCluster(
                                        rules, version, etcd.initialMembers(), etcd.slots()));
                var difference = etcd.difference("etcd", model, wrong.name());
                if (difference.isPresent()) {
                    return difference;
                }
            }
        }
        return Optional.empty();
    }

    @Test
    void roundTripsTextFormat() {
        var drawn = new ArrayList<Recording>();
        for (var seed = 1; seed <= 20; seed++) {
            Recording.generate("3.6.18", seed).ifPresent(drawn::add);
        }
        var text = new StringBuilder("# a comment\n");
        drawn.forEach(recording -> text.append(recording.text()));

        assertThat(Recording.parse(text.toString().lines().toList())).isEqualTo(drawn);
    }
}
