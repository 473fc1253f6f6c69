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
import dev.quorate.io.DurableFiles;
import dev.quorate.io.Sha256;
import dev.quorate.manager.state.file.FileClusterState;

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

/// `escrow.age`: what a manager has of a cluster that no store has in the clear, so that it can be
/// brought back when its machine is lost: who it is to the members, specification, authorities with
/// their keys, the signing key, the keys of chains, and its records. A tar, encrypted for the
/// recovery recipients alone.
final class Escrow {
    private static final String RECORDS = "records";

    /// Everything else is made anew, or is of the machine.
    private static final List<String> PARTS =
            List.of("cluster.yaml", "record.json", "pki", "chains", RECORDS);

    private static final String CACHE = RECORDS + "/segments";

    private final BackupStore store;
    private final RepositoryLayout layout;

    Escrow(BackupStore store, RepositoryLayout layout) {
        this.store = store;
        this.layout = layout;
    }

    /// What this manager has stored last. Nobody here can open it, and it is not signed.
    ///
    /// @param content digest of what it was made of
    /// @param sealed of the object
    private record Mark(String content, ContentDigest sealed) {
        private static Path file(FileClusterState home) {
            return home.directory().resolve("escrow.sha256");
        }

        static Optional<Mark> read(FileClusterState home) throws IOException {
            try {
                var lines = Files.readString(file(home), StandardCharsets.ISO_8859_1).lines();
                var parts = lines.toList();
                return parts.size() == 3
                        ? Optional.of(
                                new Mark(
                                        parts.get(0),
                                        new ContentDigest(
                                                parts.get(1), Long.parseLong(parts.get(2)))))
                        : Optional.empty();
            } catch (NoSuchFileException | IllegalArgumentException none) {
                return Optional.empty();
            }
        }

        void write(FileClusterState home) throws IOException {
            var text = "%s\n%s\n%d\n".formatted(content, sealed.sha256(), sealed.bytes());
            DurableFiles.replace(file(home), text.getBytes(StandardCharsets.ISO_8859_1));
        }

        static void forget(FileClusterState home) throws IOException {
            DurableFiles.replace(file(home), new byte[0]);
        }
    }

    /// Stores it when anything in it has changed since, or the recipients have, or somebody has put
    /// something else there. One that is stored may be the last copy of what this manager has lost,
    /// and nobody here can open it: without the keys of both authorities none is replaced.
    ///
    /// @return what a person should know: why it may not be up to date
    Optional<String> keep(FileClusterState home, AgeRecipients recipients)
            throws IOException, InterruptedException {
        var content = tar(home);
        var digest = digest(content, recipients);
        var last = Mark.read(home);
        if (last.isPresent() && last.get().content().equals(digest) && gives(last.get().sealed())) {
            return Optional.empty();
        }
        var stored = store.find(layout.escrow()).isPresent();
        var lost = stored ? lost(ClusterPki.open(home.pki())) : Optional.<String>empty();
        if (lost.isPresent()) {
            return lost.map(problem ->
                    "escrow.age was left as it is, since it may be the last copy: " + problem);
        }
        var sealed = new ByteArrayOutputStream();
        try (var out = recipients.seal(sealed)) {
            out.write(content);
        }
        var bytes = sealed.toByteArray();
        var sha256 = Sha256.newDigest();
        sha256.update(bytes);
        var mark = new Mark(digest, ContentDigest.of(sha256, bytes.length));
        // Whoever looks meanwhile, or after a crash, is not to take the new one for a stranger's.
        Mark.forget(home);
        store.put(layout.escrow(), ObjectSource.of(bytes), PutCondition.ALWAYS);
        mark.write(home);
        return gives(mark.sealed())
                ? Optional.empty()
                : Optional.of("the store does not give back escrow.age as it was stored");
    }

    /// What is there, when it is not what this manager has stored last. One that is gone is stored
    /// again with the next backup.
    Optional<Unreadable> strange(FileClusterState home) throws IOException {
        var last = Mark.read(home);
        if (last.isEmpty()
                || gives(last.get().sealed())
                || store.find(layout.escrow()).isEmpty()
                // A backup has replaced it meanwhile.
                || !Mark.read(home).equals(last)) {
            return Optional.empty();
        }
        return Optional.of(
                new Unreadable(layout.escrow(), "it is not what this manager has stored there"));
    }

    private boolean gives(ContentDigest stored) throws IOException {
        try (var in =
                new DigestingInput(
                        ByteStreams.limit(
                                StoredInput.open(store, layout.escrow(), 0), stored.bytes() + 1),
                        TransferListener.none())) {
            return in.drain().equals(stored);
        } catch (NoSuchFileException | UnreadableException lost) {
            return false;
        }
    }

    private static Optional<String> lost(ClusterPki pki) throws IOException {
        try {
            pki.peerAuthority();
            pki.clientAuthority();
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

    private static byte[] tar(FileClusterState cluster) throws IOException {
        var bytes = new ByteArrayOutputStream();
        var tar = new TarArchiveOutputStream(bytes, "UTF-8");
        add(tar, new TarArchiveEntry(FileClusterState.MANAGER), cluster.manager());
        var home = cluster.directory();
        for (var file : files(home)) {
            var name = home.relativize(file).toString();
            if (Files.isSymbolicLink(file)) {
                var link = new TarArchiveEntry(name, TarArchiveEntry.LF_SYMLINK);
                link.setLinkName(Files.readSymbolicLink(file).toString());
                add(tar, link, new byte[0]);
            } else {
                try {
                    add(tar, new TarArchiveEntry(name), Files.readAllBytes(file));
                } catch (NoSuchFileException gone) {
                    requirePassing(home, file, gone);
                }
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

    /// Which version of a pair is the current one is told by a link.
    private static List<Path> files(Path home) throws IOException {
        var files = new ArrayList<Path>();
        for (var part : PARTS) {
            var at = home.resolve(part);
            if (Files.exists(at)) {
                Files.walkFileTree(
                        at,
                        new SimpleFileVisitor<>() {
                            @Override
                            public FileVisitResult visitFile(
                                    Path file, BasicFileAttributes attributes) {
                                if (!partial(file) && !file.equals(home.resolve(CACHE))) {
                                    files.add(file);
                                }
                                return FileVisitResult.CONTINUE;
                            }

                            @Override
                            public FileVisitResult visitFileFailed(Path file, IOException problem)
                                    throws IOException {
                                requirePassing(home, file, problem);
                                return FileVisitResult.CONTINUE;
                            }
                        });
            }
        }
        files.sort(null);
        return files;
    }

    /// The daemon writes its records meanwhile, and holds come and go among them. Keys do not:
    /// without one of them, this would not bring the manager back.
    private static void requirePassing(Path home, Path file, IOException problem)
            throws IOException {
        if (!(problem instanceof NoSuchFileException)
                || !(partial(file) || file.startsWith(home.resolve(RECORDS)))) {
            throw problem;
        }
    }

    private static boolean partial(Path file) {
        return file.toString().endsWith(".partial");
    }
}
