package dev.quorate.backup.format;

import static dev.quorate.backup.repository.GoldenBackup.CLUSTER;
import static dev.quorate.backup.repository.GoldenBackup.NOON;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.GoldenBackup;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ForwardingStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.spec.value.StoreAddress;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;

/// Tests uploads to a store that returns different bytes than it received.
class ReadBackCheckTest {
    private static final AgeRecipients ENCRYPTED =
            new AgeRecipients(
                    List.of("age1zvkyg2lqzraa2lnjvqej32nkuu0ues2s82hzrye869xeexvn73equnujwj"));

    @TempDir private Path directory;

    private final SigningKey key = SigningKey.create();
    private BackupStore delegate;
    private Path file;
    private Instant takenAt = NOON;

    @BeforeEach
    void open() throws IOException {
        Files.createDirectory(directory.resolve("store"));
        delegate = Stores.open(new StoreAddress.Directory(directory.resolve("store")));
        file = GoldenBackup.unpack("3.6.16-history", directory);
    }

    @AfterEach
    void close() {
        delegate.close();
    }

    @Test
    void rejectsFlippedBit() {
        for (var recipients : List.of(AgeRecipients.NONE, ENCRYPTED)) {
            for (int place = 0; place < 32; place++) {
                int at = place;
                assertRefused(
                        recipients,
                        given -> {
                            given[given.length * at / 32] ^= (byte) (1 << at % 8);
                            return given;
                        });
            }
        }
    }

    @Test
    void rejectsWrongLength() {
        for (var recipients : List.of(AgeRecipients.NONE, ENCRYPTED)) {
            assertRefused(recipients, given -> Arrays.copyOf(given, given.length - 1));
            assertRefused(recipients, given -> Arrays.copyOf(given, given.length + 1));
            assertRefused(recipients, _ -> new byte[0]);
        }
    }

    @Test
    void rejectsMissingObject() {
        for (var recipients : List.of(AgeRecipients.NONE, ENCRYPTED)) {
            assertRefused(
                    recipients,
                    _ -> {
                        throw new NoSuchFileException("lost");
                    });
        }
    }

    private void assertRefused(AgeRecipients recipients, Answer answer) {
        var store = new Altering(delegate, answer);
        var backups = BackupRepository.open(store, CLUSTER);
        takenAt = takenAt.plusSeconds(1);

        assertThatThrownBy(() ->
                        backups.publish(
                                file,
                                GoldenBackup.draft(file, takenAt, recipients),
                                key,
                                GoldenBackup.context()))
                .hasMessageContaining("failed the read-back check");
        assertThat(store.asked).isTrue();
    }

    private interface Answer {
        byte[] of(byte[] stored) throws IOException;
    }

    private static final class Altering extends ForwardingStore {
        private final Answer answer;
        private boolean asked;

        Altering(BackupStore delegate, Answer answer) {
            super(delegate);
            this.answer = answer;
        }

        @Override
        public InputStream open(ObjectKey key, long offset) throws IOException {
            try (var stored = super.open(key, offset)) {
                asked = true;
                return new ByteArrayInputStream(answer.of(stored.readAllBytes()));
            }
        }
    }
}
