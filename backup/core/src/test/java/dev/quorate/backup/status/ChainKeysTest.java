package dev.quorate.backup.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.segment.SegmentEncryption;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;

class ChainKeysTest {
    private static final LineageId LINEAGE = new LineageId("00000000000000aa-test1");
    private static final AgeRecipients ONE = new AgeRecipients(List.of("age1one", "age1two"));

    @TempDir private Path directory;

    private SegmentEncryption of(AgeRecipients recipients) throws Exception {
        return new ChainKeys(new StoredClusterState(directory), recipients).of(LINEAGE);
    }

    @Test
    void reusesKeyAfterRestart() throws Exception {
        var first = of(ONE);

        assertThat(first.enabled()).isTrue();
        assertThat(of(ONE)).isEqualTo(first);
        assertThat(of(new AgeRecipients(List.of("age1two", "age1one"))).key())
                .isEqualTo(first.key());
        assertThat(
                        new ChainKeys(new StoredClusterState(directory), ONE)
                                .of(new LineageId("00000000000000aa-test2"))
                                .key())
                .isNotEqualTo(first.key());
    }

    @Test
    void createsNewKeyWhenRecipientsChange() throws Exception {
        var before = of(ONE);

        assertThat(of(new AgeRecipients(List.of("age1two"))).key()).isNotEqualTo(before.key());
        assertThat(of(ONE).key()).isNotEqualTo(before.key());
    }

    @Test
    void replacesCorruptKey() throws Exception {
        var before = of(ONE);
        var file = directory.resolve("chains").resolve(LINEAGE + ".key");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-------");
        Files.writeString(file, "00\nage1one\nage1two\n");

        assertThat(of(ONE).key()).isNotEqualTo(before.key());
    }

    @Test
    void storesNoKeyWithoutRecipients() throws Exception {
        assertThat(of(AgeRecipients.NONE)).isEqualTo(SegmentEncryption.NONE);
        assertThat(directory.resolve("chains")).doesNotExist();
    }
}
