package dev.quorate.backup.repository;

import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.Versioned;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.DurableFiles;
import dev.quorate.io.Sha256;
import dev.quorate.io.UserText;
import dev.quorate.manager.claim.model.ClaimRecord;
import dev.quorate.manager.json.JsonFormat;
import dev.quorate.manager.json.JsonRecord;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The files of an escrow. Journals, pauses and the records of past runs are left out, because they
/// would be outdated after a recovery.
public final class EscrowArchive {
    public static final String SPEC = "cluster.yaml";

    /// The folder with the `known_hosts` lines of each host.
    public static final String HOST_KEYS = "known_hosts/";

    /// A usual escrow has about 100 KiB. It is authenticated only after it is unpacked in memory.
    static final int BYTES_MAX = 8 << 20;

    private static final String SIGNATURE = "signature.json";
    private static final String RECORD = "record.json";

    /// The former stores that are not marked yet, if there are any.
    private static final String UNMARKED_STORES = "unmarked-stores.json";

    private static final List<String> TREES =
            List.of(
                    SPEC,
                    "pki",
                    "chains",
                    StoredClusterState.COPIED_CA,
                    AdoptedAccess.COPIED_CLIENT_FILE);

    /// A link may only name a sibling, so no chain of links leaves its tree.
    private static final Pattern NAME = Pattern.compile("(?!\\.\\.?$)[^/\\x00]+");

    private final SortedMap<String, Entry> entries = new TreeMap<>();

    /// @param link the target of a symbolic link; empty for a file
    @SuppressWarnings("ArrayRecordComponent") // entries are never compared
    private record Entry(String link, byte[] content) {}

    /// @param files the result of [#digest]
    @Versioned(format = 1)
    private record Signature(String cluster, long sequence, Instant writtenAt, String files) {}

    /// @param stores see [StoreAddress#settings]
    private record UnmarkedStores(List<Map<String, String>> stores) {}

    /// An archive whose content matches its signature. The caller decides whether to trust the
    /// signer.
    public record Signed(
            EscrowArchive archive, VerifyingKey signer, long sequence, Instant writtenAt) {}

    /// Reads a cluster's state, without the host keys.
    static EscrowArchive of(StoredClusterState state) throws IOException {
        var archive = new EscrowArchive();
        archive.add(StoredClusterState.MANAGER, state.manager());
        for (String name :
                List.of(RECORD, StoredClusterState.CLAIM, StoredClusterState.RECOVERY_KIT)) {
            state.store().read(state.key(name)).ifPresent(content -> archive.add(name, content));
        }
        for (var tree : TREES) {
            var root = state.store().files(state.key(tree));
            if (Files.exists(root)) {
                archive.addTree(tree, root.toRealPath());
            }
        }
        // Sorted, so that the same stores always give the same digest.
        List<Map<String, String>> unmarked =
                state.formerStores().failed().stream()
                        .<Map<String, String>>map(store -> new TreeMap<>(store.settings()))
                        .toList();
        if (!unmarked.isEmpty()) {
            archive.add(UNMARKED_STORES, JsonRecord.json(new UnmarkedStores(unmarked)));
        }
        return archive;
    }

    /// Returns the former stores that the manager had failed to mark.
    public List<StoreAddress> unmarkedStores() {
        String json = text(UNMARKED_STORES);
        if (json.isEmpty()) {
            return List.of();
        }
        return JsonFormat.mapper().readValue(json, UnmarkedStores.class).stores().stream()
                .map(StoreAddress::fromSettings)
                .toList();
    }

    private void addTree(String name, Path path) throws IOException {
        var link = Files.isSymbolicLink(path) ? Files.readSymbolicLink(path).toString() : "";
        if (NAME.matcher(link).matches()) {
            entries.put(name, new Entry(link, new byte[0]));
        } else if (Files.isDirectory(path)) {
            try (var children = Files.newDirectoryStream(path)) {
                for (var child : children) {
                    if (!child.getFileName().toString().contains(".partial")) {
                        addTree(name + "/" + child.getFileName(), child);
                    }
                }
            }
        } else {
            add(name, Files.readAllBytes(path));
        }
    }

    void add(String name, byte[] content) {
        entries.put(name, new Entry("", content));
    }

    /// Returns a file's text, or an empty string if the archive does not have it.
    public String text(String name) {
        var entry = entries.get(name);
        return entry == null ? "" : new String(entry.content(), StandardCharsets.UTF_8);
    }

    /// Returns the text of the spec, which an editor may have saved in another encoding.
    public String spec() throws IOException {
        var entry = entries.get(SPEC);
        return entry == null ? "" : UserText.decode(SPEC, entry.content());
    }

    public ClusterRecord record() {
        return JsonFormat.mapper().readValue(text(RECORD), ClusterRecord.class);
    }

    public ClaimRecord claim() {
        String json = text(StoredClusterState.CLAIM);
        return json.isEmpty()
                ? ClaimRecord.NONE
                : JsonFormat.mapper().readValue(json, ClaimRecord.class);
    }

    String digest() {
        var digest = Sha256.newDigest();
        entries.forEach((name, entry) -> {
            var head = name + "\0" + entry.link() + "\0" + entry.content().length + "\0";
            digest.update(head.getBytes(StandardCharsets.UTF_8));
            digest.update(entry.content());
        });
        return Sha256.of(digest).hex();
    }

    /// Returns a tar file with the files and a signature over all of them.
    byte[] pack(String cluster, long sequence, Instant now, SigningKey key) throws IOException {
        var fields = new Signature(cluster, sequence, now, digest());
        var all = new TreeMap<>(entries);
        all.put(SIGNATURE, new Entry("", SignedJson.write(fields, key)));
        var bytes = new ByteArrayOutputStream();
        try (var tar = new TarArchiveOutputStream(bytes, "UTF-8")) {
            tar.setLongFileMode(TarArchiveOutputStream.LONGFILE_POSIX);
            for (var each : all.entrySet()) {
                var link = each.getValue().link();
                var header =
                        new TarArchiveEntry(
                                each.getKey(),
                                link.isEmpty()
                                        ? TarArchiveEntry.LF_NORMAL
                                        : TarArchiveEntry.LF_SYMLINK);
                header.setLinkName(link);
                header.setMode(0600);
                header.setModTime(0);
                header.setSize(each.getValue().content().length);
                tar.putArchiveEntry(header);
                tar.write(each.getValue().content());
                tar.closeArchiveEntry();
            }
        }
        return bytes.toByteArray();
    }

    /// Reads a tar file into memory, and checks its paths and its signature.
    static Signed unpack(byte[] bytes, String cluster) throws IOException {
        var archive = new EscrowArchive();
        try (var tar = new TarArchiveInputStream(new ByteArrayInputStream(bytes), "UTF-8")) {
            for (var at = tar.getNextEntry(); at != null; at = tar.getNextEntry()) {
                var link = at.isSymbolicLink() ? at.getLinkName() : "";
                // A sparse file can be much larger than the archive.
                if (at.isSparse()
                        || !Stream.of(at.getName().split("/", -1)).allMatch(NAME.asMatchPredicate())
                        || (at.isSymbolicLink() && !NAME.matcher(link).matches())) {
                    throw new DocumentException("it has an unsafe entry: " + at.getName());
                }
                archive.entries.put(at.getName(), new Entry(link, tar.readAllBytes()));
            }
        }
        for (var each : archive.entries.entrySet()) {
            // A link at the top would lead into another tree, and nothing is written through a
            // link.
            var name = each.getKey();
            if (!each.getValue().link().isEmpty()
                    && (!name.contains("/")
                            || !archive.entries.subMap(name + "/", name + "0").isEmpty())) {
                throw new DocumentException("it has an unsafe entry: " + name);
            }
        }
        var signature = archive.entries.remove(SIGNATURE);
        if (signature == null) {
            throw new DocumentException("it is not signed");
        }
        var json = SignedJson.read(signature.content());
        var fields = json.as(Signature.class);
        if (!(json.signatureStatus() instanceof SignatureStatus.Signed(var signer, _))
                || !fields.files().equals(archive.digest())) {
            throw new DocumentException("its content does not match its signature");
        }
        if (!fields.cluster().equals(cluster)) {
            throw new DocumentException("it belongs to cluster " + fields.cluster());
        }
        return new Signed(archive, signer, fields.sequence(), fields.writtenAt());
    }

    /// Returns whether the state has any file that [#install] would replace.
    public static boolean wouldReplace(StoredClusterState state) throws IOException {
        for (var name : Stream.concat(Stream.of(RECORD), TREES.stream()).toList()) {
            if (state.store().exists(state.key(name))) {
                return true;
            }
        }
        return false;
    }

    /// Writes the files into a cluster's state. The cluster exists once the last step has run.
    ///
    /// @param beforeRecord stores the spec, and completes the state before other commands can see
    ///   it
    public void install(StoredClusterState state, StateStore.FileChange beforeRecord)
            throws IOException {
        for (var tree : TREES) {
            if (!tree.equals(SPEC)) {
                var root = state.store().files(state.key(tree));
                state.store().changeFiles(state.key(tree), () -> write(tree, root));
            }
        }
        state.store()
                .write(
                        state.key(StoredClusterState.CLAIM),
                        JsonRecord.json(claim()),
                        StateStore.Durability.SYNC);
        String kit = text(StoredClusterState.RECOVERY_KIT);
        if (!kit.isEmpty()) {
            state.store()
                    .write(
                            state.key(StoredClusterState.RECOVERY_KIT),
                            kit.getBytes(StandardCharsets.UTF_8),
                            StateStore.Durability.SYNC);
        }
        beforeRecord.run();
        for (var name : List.of(StoredClusterState.MANAGER, RECORD)) {
            var content = text(name).getBytes(StandardCharsets.UTF_8);
            state.store().write(state.key(name), content, StateStore.Durability.SYNC);
        }
    }

    private void write(String tree, Path root) throws IOException {
        DurableFiles.deleteTree(root);
        for (var each : entries.entrySet()) {
            if ((each.getKey() + "/").startsWith(tree + "/")) {
                var file = root.resolveSibling(each.getKey());
                DurableFiles.directory(Objects.requireNonNull(file.getParent()));
                if (each.getValue().link().isEmpty()) {
                    DurableFiles.replace(file, each.getValue().content());
                } else {
                    Files.createSymbolicLink(file, Path.of(each.getValue().link()));
                    DurableFiles.syncParent(file);
                }
            }
        }
    }
}
