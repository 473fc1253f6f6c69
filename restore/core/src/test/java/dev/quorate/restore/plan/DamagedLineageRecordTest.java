package dev.quorate.restore.plan;

import static dev.quorate.restore.plan.TestRepository.LINEAGE;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.history.StoredHistory;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;

/// Tests that a damaged record does not make the branch of a fork pass for the only history.
class DamagedLineageRecordTest {
    @TempDir private Path root;

    /// Returns a history of two lineages, of which the second has a damaged record.
    private StoredHistory withDamaged(LineageId second) throws Exception {
        try (var stored = new TestRepository(root)) {
            stored.base(10);
            stored.base(second, 20, -1);
            String key = new RepositoryLayout("dev").lineage(second).text();
            Path file = root.resolve("store").resolve(key);
            Files.createDirectories(file.getParent());
            Files.writeString(file, "{");
            RestorableCatalog catalog = stored.restorableCatalog();
            return new StoredHistory(
                    catalog.backups(),
                    catalog.log(),
                    stored.backups().lineages(stored.key.verifyingKey()));
        }
    }

    @Test
    void refusesToSelectAmongLineagesOfOneClusterId() throws Exception {
        StoredHistory history = withDamaged(Lineages.successor(LINEAGE));

        assertThatThrownBy(() -> history.requireKnownLineages("cannot select a lineage"))
                .hasMessageContaining("may have forked");
    }

    @Test
    void needsNoRecordAfterARestoreWithANewClusterId() throws Exception {
        StoredHistory history = withDamaged(new LineageId("00000000000000c2-bb"));

        assertThatCode(() -> history.requireKnownLineages("cannot select a lineage"))
                .doesNotThrowAnyException();
    }
}
