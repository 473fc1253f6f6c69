package dev.quorate.tests.local.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Tests that the [RecordingWriter] fixture detects lost writes.
class WriterIT {
    @RegisterExtension private static final Quorate QUORATE = Quorate.forTheClass();

    private static CreatedCluster cluster() {
        return QUORATE.cluster("account", "3.6.18");
    }

    @BeforeAll
    static void create() throws Exception {
        QUORATE.create("account", 1, "3.6.18");
    }

    @Test
    void reportsNoLossWhenAllWritesArePresent() throws Exception {
        try (var writer = RecordingWriter.to(cluster())) {
            writer.verifyAllPresent(cluster());
            assertThat(writer.acknowledged()).isPositive();
        }
    }

    @Test
    void reportsDeletedAndModifiedWrites() throws Exception {
        try (var writer = RecordingWriter.to(cluster())) {
            writer.stop();
            var endpoint = cluster().endpoints().getFirst();
            var mine = writer.keys();
            cluster().etcdctl(endpoint, "del", mine.getFirst());
            cluster().etcdctl(endpoint, "put", mine.getLast(), "other");

            assertThat(writer.losses(cluster()))
                    .hasSize(2)
                    .anySatisfy(loss -> assertThat(loss).contains(mine.getFirst(), "is missing"))
                    .anySatisfy(loss ->
                            assertThat(loss).contains(mine.getLast(), "other", ", expected "));
            assertThatThrownBy(() -> writer.verifyAllPresent(cluster()))
                    .isInstanceOf(AssertionError.class)
                    .hasMessageContaining("is missing");
        }
    }
}
