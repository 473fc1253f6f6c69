package dev.quorate.backup.repository;

import com.google.common.io.ByteStreams;

import dev.quorate.OperatorException;
import dev.quorate.backup.catalog.Catalog.Unreadable;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.DigestingInput;
import dev.quorate.backup.format.StoredInput;
import dev.quorate.backup.format.TransferListener;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.certs.ClusterPki;
import dev.quorate.io.ContentDigest;
import dev.quorate.io.Sha256;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/// Maintains `escrow.age`, which allows the state directory to be recovered if its machine is lost.
/// It is a tar file, encrypted for the recovery recipients only, with the manager identity, spec,
/// CAs and their keys, signing key, chain keys and records.
final class Escrow {
    private static final String RECORDS = "records";

    /// The parts other than records. The rest can be re-created or is specific to the machine.
    private static final List<String> FILES = List.of("cluster.yaml", "pki", "chains");

    private static final String CACHE = RECORDS + "/segments";

    private final BackupStore store;
    private final RepositoryLayout layout;

    Escrow(BackupStore store, RepositoryLayout layout) {
        this.store = store;
        this.layout = layout;
    }

    /// Identifies the last upload. The escrow is unsigned and cannot be decrypted here, so its
    /// digests are stored in the state.
    ///
    /// @param content the digest of the plaintext and the recipients
    /// @param encrypted the digest of the encrypted object
    private record LastUpload(String content, ContentDigest encrypted) {
        private static final String NAME = "escrow.sha256";

        static Optional<LastUpload> read(StoredClusterState state) throws IOException {
            var bytes = state.store().read(state.key(NAME)).orElse(new byte[0]);
            var parts = new String(bytes, StandardCharsets.ISO_8859_1).lines().toList();
            try {
                return parts.size() == 3
                        ? Optional.of(
                                new LastUpload(
                                        parts.get(0),
                                        new ContentDigest(
                                                parts.get(1), Long.parseLong(parts.get(2)))))
                        : Optional.empty();
            } catch (IllegalArgumentException damaged) {
                return Optional.empty();
            }
        }

        void write(StoredClusterState state) throws IOException {
            write(state, "%s\n%s\n%d\n".formatted(content, encrypted.sha256(), encrypted.bytes()));
        }

        static void clear(StoredClusterState state) throws IOException {
            write(state, "");
        }

        private static void write(StoredClusterState state, String text) throws IOException {
            state.store()
                    .write(
                            state.key(NAME),
                            text.getBytes(StandardCharsets.ISO_8859_1),
                            StateStore.Durability.SYNC);
        }
    }

    /// Uploads the escrow if its content or recipients changed, or if the stored object was
    /// replaced. An existing escrow is not overwritten while either CA key is unavailable locally,
    /// because it may hold the last copy.
    ///
    /// @return a warning if the stored escrow may be out of date
    Optional<String> update(StoredClusterState state, AgeRecipients recipients)
            throws IOException, InterruptedException {
        var content = tar(state);
        var digest = digest(content, recipients);
        var last = LastUpload.read(state);
        if (last.isPresent()
                && last.get().content().equals(digest)
                && storeMatches(last.get().encrypted())) {
            return Optional.empty();
        }
        var stored = store.find(layout.escrow()).isPresent();
        var missingCaKey =
                stored && !state.record().external()
                        ? missingCaKey(ClusterPki.open(state.pki()))
                        : Optional.<String>empty();
        if (missingCaKey.isPresent()) {
            return missingCaKey.map(problem ->
                    "escrow.age was not updated because it may hold the last copy of a CA key: "
                            + problem);
        }
        var encrypted = new ByteArrayOutputStream();
        try (var out = recipients.encrypt(encrypted)) {
            out.write(content);
        }
        var bytes = encrypted.toByteArray();
        var sha256 = Sha256.newDigest();
        sha256.update(bytes);
        var upload = new LastUpload(digest, ContentDigest.of(sha256, bytes.length));
        // Clear the digests first, so that a concurrent check or a crash does not make the new
        // object look foreign.
        LastUpload.clear(state);
        store.put(layout.escrow(), ObjectSource.of(bytes), PutCondition.ALWAYS);
        upload.write(state);
        return storeMatches(upload.encrypted())
                ? Optional.empty()
                : Optional.of("escrow.age failed the read-back check after upload");
    }

    /// Reports the stored escrow if it differs from the last upload. A missing escrow is not
    /// reported, because the next backup uploads it again.
    Optional<Unreadable> foreign(StoredClusterState state) throws IOException {
        var last = LastUpload.read(state);
        if (last.isEmpty()
                || storeMatches(last.get().encrypted())
                || store.find(layout.escrow()).isEmpty()
                // A concurrent backup replaced the escrow.
                || !LastUpload.read(state).equals(last)) {
            return Optional.empty();
        }
        return Optional.of(
                new Unreadable(
                        layout.escrow(),
                        "differs from the escrow that this manager last uploaded"));
    }

    private boolean storeMatches(ContentDigest stored) throws IOException {
        try (var in =
                new DigestingInput(
                        ByteStreams.limit(
                                StoredInput.open(store, layout.escrow(), 0), stored.bytes() + 1),
                        TransferListener.none())) {
            return in.drain().equals(stored);
        } catch (NoSuchFileException | UnreadableException missingCaKey) {
            return false;
        }
    }

    private static Optional<String> missingCaKey(ClusterPki pki) throws IOException {
        try {
            pki.peerCa();
            pki.clientCa();
            return Optional.empty();
        } catch (OperatorException unusable) {
            return Optional.of(unusable.problem());
        }
    }

    private static String digest(byte[] content, AgeRecipients recipients) {
        var digest = Sha256.newDigest();
        digest.update(String.join(",", recipients.texts()).getBytes(StandardCharsets.US_ASCII));
        digest.update(content);
        return HexFormat.of().formatHex(digest.digest());
    }

    private static byte[] tar(StoredClusterState cluster) throws IOException {
        var bytes = new ByteArrayOutputStream();
        var tar = new TarArchiveOutputStream(bytes, "UTF-8");
        add(tar, new TarArchiveEntry(StoredClusterState.MANAGER), cluster.manager());
        var state = cluster.directory();
        for (var file : files(cluster)) {
            var name = state.relativize(file).toString();
            if (Files.isSymbolicLink(file)) {
                var link = new TarArchiveEntry(name, TarArchiveEntry.LF_SYMLINK);
                link.setLinkName(Files.readSymbolicLink(file).toString());
                add(tar, link, new byte[0]);
            } else {
                add(tar, new TarArchiveEntry(name), Files.readAllBytes(file));
            }
        }
        var records = new ArrayList<>(List.of("record.json"));
        cluster.store()
                .list(cluster.key(RECORDS))
                .forEach(name -> records.add(RECORDS + "/" + name));
        records.remove(CACHE);
        for (var name : records) {
            // The daemon deletes records and locks concurrently.
            var content = cluster.store().read(cluster.key(name));
            if (content.isPresent()) {
                add(tar, new TarArchiveEntry(name), content.get());
            }
        }
        tar.finish();
        return bytes.toByteArray();
    }

    /// Adds an entry with a fixed mode and time, so that the same files always give the same bytes.
    private static void add(TarArchiveOutputStream tar, TarArchiveEntry entry, byte[] content)
            throws IOException {
        entry.setMode(0600);
        entry.setModTime(0);
        entry.setSize(content.length);
        tar.putArchiveEntry(entry);
        tar.write(content);
        tar.closeArchiveEntry();
    }

    /// Lists the files to include. Symbolic links are included because they select the current
    /// version of each key pair.
    private static List<Path> files(StoredClusterState state) throws IOException {
        var files = new ArrayList<Path>();
        for (var part : FILES) {
            var at = state.store().files(state.key(part));
            if (Files.exists(at)) {
                Files.walkFileTree(
                        at,
                        new SimpleFileVisitor<>() {
                            @Override
                            public FileVisitResult visitFile(
                                    Path file, BasicFileAttributes attributes) {
                                if (!partial(file)) {
                                    files.add(file);
                                }
                                return FileVisitResult.CONTINUE;
                            }

                            @Override
                            public FileVisitResult visitFileFailed(Path file, IOException problem)
                                    throws IOException {
                                requireTransient(file, problem);
                                return FileVisitResult.CONTINUE;
                            }
                        });
            }
        }
        files.sort(null);
        return files;
    }

    /// Tolerates temporary files that disappear. Any other missing file is an error, because
    /// recovery needs every key.
    private static void requireTransient(Path file, IOException problem) throws IOException {
        if (!(problem instanceof NoSuchFileException) || !partial(file)) {
            throw problem;
        }
    }

    private static boolean partial(Path file) {
        return file.toString().endsWith(".partial");
    }
}
