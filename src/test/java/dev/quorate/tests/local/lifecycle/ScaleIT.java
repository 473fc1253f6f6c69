package dev.quorate.tests.local.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Leftovers;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;

/// Tests scaling up and down while a client writes.
class ScaleIT {
    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    @ParameterizedTest
    @FieldSource("dev.quorate.tests.support.EtcdTestBinaries#SUPPORTED")
    void scalesUpAndDownWithoutLosingWrites(String version) throws Exception {
        growsAndShrinks(version, List.of(3, 1));
    }

    @Tag("explore")
    @ParameterizedTest
    @ValueSource(strings = {"3.4.23", "3.5.37", "3.6.18", "3.7.5"})
    void scalesToSevenAndBackOnAllVersions(String version) throws Exception {
        growsAndShrinks(version, List.of(3, 5, 7, 5, 3, 1));
    }

    private void growsAndShrinks(String version, List<Integer> sizes) throws Exception {
        var cluster = quorate.create("size", 1, version);
        try (var writer = RecordingWriter.to(cluster)) {
            for (var voters : sizes) {
                quorate.succeed("cluster", "scale", "" + voters, "-c", "size", "--yes");

                var status = cluster.status();
                assertThat(status.path("health").asString()).isEqualTo("healthy");
                assertThat(CreatedCluster.each(status, "role"))
                        .hasSize(voters)
                        .allMatch(role -> role.equals("leader") || role.equals("follower"));
                Leftovers.expectNone(cluster, CreatedCluster.each(status, "host"));
                writer.redirect(
                        CreatedCluster.members(status).map(CreatedCluster::endpoint).toList());
                writer.awaitProgress();
            }
            writer.verifyAllPresent(cluster);
        }
    }
}
