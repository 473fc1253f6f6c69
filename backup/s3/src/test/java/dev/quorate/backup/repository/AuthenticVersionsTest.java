package dev.quorate.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.StrictS3;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiFunction;

/// Reads a repository at a time when another writer had begun to replace every object. AWS dates
/// those versions before that time, although they appeared afterward.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class AuthenticVersionsTest {
    private static final String FOLDER = "prod/";

    private final CompleteRepository genuine;
    private final Map<ObjectKey, byte[]> objects = new TreeMap<>();

    AuthenticVersionsTest(@TempDir Path root) throws Exception {
        genuine = new CompleteRepository(root);
        for (ObjectKey key : genuine.objects.values()) {
            objects.put(key, read(genuine.store, key));
        }
        // A repository works without its index.
        objects.remove(genuine.objects.get("index"));
    }

    private byte[] original(ObjectKey key) {
        return requireNonNull(objects.get(key));
    }

    private ObjectKey manifest() {
        return requireNonNull(genuine.objects.get("manifest"));
    }

    private static byte[] read(BackupStore store, ObjectKey key) throws IOException {
        try (var in = store.open(key, 0)) {
            return in.readAllBytes();
        }
    }

    /// Returns a time between the start and the end of the forger's uploads.
    private Instant replaceDuring(StrictS3 server, BiFunction<ObjectKey, byte[], byte[]> forger) {
        objects.forEach((key, content) -> server.put("etcd/" + key, content));
        server.tick();
        var uploads = new ArrayList<Runnable>();
        objects.forEach((key, content) ->
                uploads.add(server.beginUpload("etcd/" + key, forger.apply(key, content))));
        Instant time = server.tick();
        server.tick();
        uploads.forEach(Runnable::run);
        return time;
    }

    private void expectGenuineObjects(BiFunction<ObjectKey, byte[], byte[]> forger)
            throws IOException {
        try (var server = new StrictS3();
                BackupStore past = server.open(Optional.of(replaceDuring(server, forger)))) {
            // The choices from before the key is known must not last.
            var _ = past.list(FOLDER).toList();
            List<String> fingerprint = List.of(genuine.key.verifyingKey().fingerprint());

            assertThat(BackupRepository.open(past, "prod").successions().trust(fingerprint))
                    .isPresent();
            assertThat(past.list(FOLDER))
                    .hasSize(objects.size())
                    .allSatisfy(listed -> {
                        assertThat(read(past, listed.key()))
                                .as("%s", listed.key())
                                .isEqualTo(original(listed.key()));
                        assertThat(listed.bytes()).isEqualTo(original(listed.key()).length);
                    });
        }
    }

    @Test
    void skipsGarbage() throws IOException {
        expectGenuineObjects((_, _) -> "pay".getBytes(UTF_8));
    }

    @Test
    void skipsVersionWithOneChangedByte() throws IOException {
        expectGenuineObjects((_, content) -> {
            byte[] changed = content.clone();
            changed[changed.length / 8] ^= 1;
            return changed;
        });
    }

    @Test
    void skipsSignatureOfAnotherKey() throws IOException {
        byte[] forged = SignedJson.write(new Successions.Stored(List.of()), SigningKey.create());

        expectGenuineObjects((_, _) -> forged);
    }

    @Test
    void skipsGenuineManifestOfAnotherBackup() throws IOException {
        var other = genuine.history.snapshots.get(3);
        byte[] misplaced =
                read(
                        genuine.store,
                        new RepositoryLayout("prod").manifest(other.lineage(), other.id()));

        expectGenuineObjects((key, content) -> key.equals(manifest()) ? misplaced : content);
    }

    @Test
    void showsTheNewestVersionIfAllFailAndNothingFromBeforeADeletion() throws IOException {
        ObjectKey key = manifest();
        try (var server = new StrictS3();
                BackupStore store = server.open(Optional.empty())) {
            server.put("etcd/" + key, original(key));
            server.tick();
            store.delete(key);
            for (String garbage : List.of("older", "newer")) {
                server.tick();
                server.put("etcd/" + key, garbage.getBytes(UTF_8));
            }

            try (BackupStore past = server.open(Optional.of(server.tick()))) {
                assertThat(read(past, key)).asString(UTF_8).isEqualTo("newer");
            }
        }
    }

    @Test
    void opensTheEscrowBehindOneOfAnotherSigner(@TempDir Path root) throws IOException {
        byte[] forged = SignedJson.write(new Successions.Stored(List.of()), SigningKey.create());
        try (var server = new StrictS3();
                BackupStore past =
                        server.open(Optional.of(replaceDuring(server, (_, _) -> forged)))) {
            List<String> trusted = List.of(genuine.key.verifyingKey().fingerprint());

            var opened =
                    BackupRepository.open(past, "prod")
                            .escrow()
                            .open(AgeTestKeys.right(root), trusted);

            assertThat(opened.signed().signer()).isEqualTo(genuine.key.verifyingKey());
        }
    }

    @Test
    void showsTheUpdateOfASuccessorInsteadOfOutdatedSettings() throws IOException {
        var key = new ObjectKey("prod/claim.json");
        VerifyingKey old = genuine.key.verifyingKey();
        byte[] bySuccessor =
                SignedJson.write(
                        new Successions.Stored(List.of(old.toBase64())), SigningKey.create());
        try (var server = new StrictS3()) {
            server.put("etcd/" + key, original(key));
            server.tick();
            server.put("etcd/" + key, bySuccessor);
            server.put("etcd/" + new RepositoryLayout("prod").succession(old), bySuccessor);
            server.tick();

            try (BackupStore past = server.open(Optional.of(server.tick()))) {
                var _ = BackupRepository.open(past, "prod").trusting(old);

                assertThat(read(past, key)).isEqualTo(bySuccessor);
            }
        }
    }

    @Test
    void showsTheNewestOfSeveralGenuineVersions() throws IOException {
        var key = new ObjectKey("prod/claim.json");
        byte[] update = SignedJson.write(new Successions.Stored(List.of()), genuine.key);
        try (var server = new StrictS3()) {
            for (byte[] content : List.of(original(key), update, new byte[1])) {
                server.put("etcd/" + key, content);
                server.tick();
            }

            try (BackupStore past = server.open(Optional.of(server.tick()))) {
                assertThat(read(past, key)).isEqualTo(update);
            }
        }
    }
}
