package dev.quorate.app.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Remedy;
import dev.quorate.app.host.CheckResult;
import dev.quorate.app.host.CheckStatus;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Health;
import dev.quorate.app.status.rules.OutlookRules;
import dev.quorate.manager.spec.value.EtcdVersion;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.time.Instant;
import java.util.List;

/// Tests the notes about an adopted cluster's version.
class VersionNotesTest {
    private static List<Condition> notes(String version) {
        return OutlookRules.notes(
                EtcdVersion.reported(version).orElseThrow(), Instant.parse("2027-01-01T00:00:00Z"));
    }

    @ParameterizedTest
    @CsvSource({
        "3.4.45, support for etcd 3.4 ended on 2026-06-01",
        "3.6.17, etcd 3.6.17 has 2 known defects",
        "3.99.1, Quorate is not tested with etcd 3.99"
    })
    void aNoteChangesNoVerdict(String version, String message) {
        List<Condition> notes = notes(version);

        assertThat(notes)
                .singleElement()
                .extracting(Condition::message)
                .asString()
                .startsWith(message);
        assertThat(notes)
                .noneMatch(Condition::needsAttention)
                .noneMatch(Condition::causesNotification);
        assertThat(Health.of(notes)).isEqualTo(Health.HEALTHY);
    }

    @Test
    void aPatchWithoutADefectHasNoNote() {
        assertThat(notes("3.6.18")).isEmpty();
    }

    @Test
    void aNoteOfDoctorChangesNoVerdict() {
        var note = new CheckResult("etcd version", CheckStatus.NOTE, "old", "", Remedy.NONE);

        assertThat(CheckStatus.worst(List.of(note))).isEqualTo(CheckStatus.OK);
    }
}
