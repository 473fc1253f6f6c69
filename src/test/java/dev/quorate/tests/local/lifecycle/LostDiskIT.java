package dev.quorate.tests.local.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Leftovers;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;

/// Tests that a wiped member never restarts with its old ID and can be replaced while a client
/// writes.
class LostDiskIT {
    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    @Test
    @Tag("journey")
    void replacesWipedMemberUnderLoad() throws Exception {
        replacesAWipedMember("3.6.18");
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.4.23", "3.5.37", "3.7.5"})
    void replacesWipedMemberOnOtherVersions(String version) throws Exception {
        replacesAWipedMember(version);
    }

    private void replacesAWipedMember(String version) throws Exception {
        var cluster = quorate.create("disk", 3, version);
        var ids = CreatedCluster.each(cluster.status(), "id");
        try (var writer = RecordingWriter.to(cluster)) {
            cluster.wipe("local-2");

            quorate.run("member", "start", "disk-2", "-c", "disk")
                    .expectRefusal(
                            6,
                            "cannot start disk-2 on local-2: its data is missing",
                            "its ID must not be reused",
                            "Nothing was changed.",
                            "quorate member replace disk-2 -c disk");
            var refusal = quorate.run("member", "start", "local-2", "-c", "disk", "-o", "json");
            assertThat(refusal.expect(6).json().path("reason").asString()).isEqualTo("DATA_LOST");
            Leftovers.expectNone(cluster, List.of("local-1", "local-3"));
            quorate.run("cluster", "status", "disk").expect(3);
            assertThat(CreatedCluster.each(cluster.status(), "state"))
                    .containsExactly("healthy", "lost", "healthy");

            quorate.run("member", "replace", "disk-2", "-c", "disk").expectRefusal(7, "--yes");
            quorate.succeed("member", "replace", "disk-2", "-c", "disk", "--yes");

            var status = cluster.status();
            assertThat(status.path("health").asString()).isEqualTo("healthy");
            assertThat(CreatedCluster.each(status, "name"))
                    .containsExactly("disk-1", "disk-3", "disk-4");
            assertThat(CreatedCluster.each(status, "id"))
                    .hasSize(3)
                    .contains(ids.get(0), ids.get(2))
                    .doesNotContain(ids.get(1));
            Leftovers.expectNone(cluster, List.of("local-1", "local-2", "local-3"));
            var quarantined =
                    quorate.succeed("member", "quarantine", "list", "-c", "disk", "-o", "json")
                            .json();
            assertThat(quarantined.path("items").size()).isEqualTo(1);
            assertThat(quarantined.path("items").path(0).path("host").asString())
                    .isEqualTo("local-2");
            writer.awaitProgress();
            writer.verifyAllPresent(cluster);
        }
    }
}
