package dev.quorate.backup.repository;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.catalog.UnreadObjects;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.SmallObject;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.format.Versioned;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.Sha256;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/// Writes and reads the saved files of a cluster's control plane nodes. Each node has its own
/// versions, because a manager cannot decrypt the earlier files of a node that is unreachable.
///
/// Versions are never deleted. They are small, and a new backup can have a Secret that only an old
/// key decrypts.
public record ControlPlaneFiles(BackupStore store, RepositoryLayout layout) {
    /// In base64, this fits into a document.
    private static final int ENCRYPTED_BYTES_MAX = 700 << 10;

    /// The files of one node, as a signed document.
    ///
    /// @param savedAt when the files were first seen with this content
    /// @param check tells the holder of the signing key whether files are equal to these
    /// @param content a gzipped tar file, encrypted with age, in base64
    @Versioned(format = 1)
    public record Version(
            String cluster,
            String node,
            Instant savedAt,
            List<String> recipients,
            String check,
            String content) {
        public boolean opensWith(AgeIdentities identities) {
            return identities.opens(recipients);
        }

        /// @throws OperatorException if no identity can decrypt the files
        public NodeFiles open(AgeIdentities identities) throws IOException {
            if (!opensWith(identities)) {
                throw ErrorCode.WRONG_IDENTITY.error(
                        "cannot decrypt the control plane files of node %s from %s: they are encrypted for the escrow recipient %s"
                                .formatted(
                                        node, Text.time(savedAt), String.join(" or ", recipients)),
                        Remedy.repeat()
                                .with("--identity", "FILE")
                                .comment("the identity of the escrow"));
            }
            var encrypted = new ByteArrayInputStream(Base64.getDecoder().decode(content));
            try (var in = new GZIPInputStream(identities.decrypt(encrypted))) {
                return NodeFiles.unpack(in.readAllBytes());
            }
        }

        /// Returns the only key under which this version counts.
        public ObjectKey key() {
            return new RepositoryLayout(cluster).controlPlaneFiles(node, savedAt);
        }
    }

    /// Returns the versions of all nodes, oldest first. Objects that are unreadable, invalid,
    /// misplaced or not signed by the trusted key are left out.
    public List<Version> versions(VerifyingKey trusted) throws IOException {
        return list(trusted).versions();
    }

    /// The versions of all nodes, oldest first, and those that the store did not return.
    public record Listing(RepositoryLayout layout, List<Version> versions, UnreadObjects unread) {
        /// @param until the version that was current at this time
        /// @throws OperatorException if the node's last version until then was not read, so that
        ///   another would take its place
        public void requireRead(String node, Instant until) {
            ObjectKey end = layout.controlPlaneFiles(node, until);
            requireLastRead(node, key -> key.compareTo(end) <= 0);
        }

        /// Refuses if the newest version of a node's files could not be read.
        public void requireRead(String node) {
            requireLastRead(node, _ -> true);
        }

        private void requireLastRead(String node, Predicate<ObjectKey> wanted) {
            var folder = layout.controlPlaneFiles() + node + "/";
            var last =
                    Stream.concat(versions.stream().map(Version::key), unread.keys().stream())
                            .filter(key -> key.text().startsWith(folder))
                            .filter(wanted)
                            .max(Comparator.naturalOrder());
            if (last.filter(unread.keys()::contains).isPresent()) {
                throw unread.error("cannot rebuild node " + node);
            }
        }
    }

    /// Like [#versions], for a caller that must not miss a version.
    public Listing list(VerifyingKey trusted) throws IOException {
        var unread = new UnreadObjects.Collector();
        var versions = new ArrayList<Version>();
        try (var listed = layout.list(store, layout.controlPlaneFiles())) {
            for (var object : (Iterable<StoredObject>) listed::iterator) {
                try {
                    var version =
                            SignedJson.readTrusted(store, object.key(), trusted).as(Version.class);
                    if (version.key().equals(object.key())) {
                        versions.add(version);
                    }
                } catch (UnreadableException failure) {
                    unread.add(failure);
                } catch (NoSuchFileException | DocumentException _) {
                    // Verification reports it. If it was a node's newest, the files are saved
                    // again.
                }
            }
        }
        versions.sort(Comparator.comparing(Version::savedAt));
        return new Listing(layout, versions, unread.result());
    }

    /// Returns the last version of a node.
    ///
    /// @param versions oldest first
    public static Optional<Version> newest(List<Version> versions, String node) {
        return versions.reversed().stream().filter(at -> at.node().equals(node)).findFirst();
    }

    /// Returns the versions whose encryption keys the data of a time may need: for each node, the
    /// last one until then, and the next, because a key may have been used before it was saved.
    ///
    /// @param nodes the current nodes. Former ones count only if none of these is old enough.
    /// @param time the epoch if it is unknown, so that every version may be needed
    public static List<Version> neededAt(List<Version> versions, List<String> nodes, Instant time) {
        if (time.equals(Instant.EPOCH)) {
            return versions;
        }
        var covered =
                versions.stream()
                        .anyMatch(at -> nodes.contains(at.node()) && !at.savedAt().isAfter(time));
        var until = new TreeMap<String, Version>();
        var after = new TreeMap<String, Version>();
        for (var version : versions) {
            if (covered && !nodes.contains(version.node())) {
                continue;
            }
            if (version.savedAt().isAfter(time)) {
                after.putIfAbsent(version.node(), version);
            } else {
                until.put(version.node(), version);
            }
        }
        return Stream.concat(until.values().stream(), after.values().stream()).toList();
    }

    /// Stores a new version, unless the node's newest one has the same files and recipients.
    ///
    /// @param versions the result of [#versions]
    /// @return whether a version was stored
    public boolean save(
            List<Version> versions,
            String node,
            NodeFiles files,
            List<String> recipients,
            SigningKey key,
            Instant now)
            throws IOException, InterruptedException {
        if (recipients.isEmpty()) {
            throw new IllegalArgumentException("control plane files are never stored unencrypted");
        }
        var tar = files.pack();
        var last = newest(versions, node);
        if (last.filter(at -> at.recipients().equals(recipients))
                .filter(at -> at.check().equals(check(tar, at.savedAt(), key)))
                .isPresent()) {
            return false;
        }
        // The new version must be the newest, even if the clock was set back.
        var savedAt =
                last.map(at -> at.savedAt().plusMillis(1))
                        .filter(now::isBefore)
                        .orElse(now.truncatedTo(ChronoUnit.MILLIS));
        var bytes = new ByteArrayOutputStream();
        try (var out = new GZIPOutputStream(new AgeRecipients(recipients).encrypt(bytes))) {
            out.write(tar);
        }
        if (bytes.size() > ENCRYPTED_BYTES_MAX) {
            throw new IOException(
                    "the files exceed %s after compression"
                            .formatted(Text.size(ENCRYPTED_BYTES_MAX)));
        }
        var content = Base64.getEncoder().encodeToString(bytes.toByteArray());
        var version =
                new Version(
                        layout.cluster(),
                        node,
                        savedAt,
                        recipients,
                        check(tar, savedAt, key),
                        content);
        if (!SmallObject.publish(store, version.key(), SignedJson.write(version, key))) {
            throw new IOException(version.key() + " failed the read-back check after upload");
        }
        return true;
    }

    /// Returns a value that shows whether saved files have changed, without decrypting them. An
    /// Ed25519 signature is deterministic, and this one is never stored. Its digest therefore
    /// cannot confirm a guess of the files, and the time hides that two versions are equal.
    private static String check(byte[] tar, Instant savedAt, SigningKey key) {
        var digest = HexFormat.of().formatHex(Sha256.newDigest().digest(tar));
        var signature =
                key.sign("control plane files %s %s".formatted(savedAt, digest).getBytes(UTF_8));
        return HexFormat.of().formatHex(Sha256.newDigest().digest(signature));
    }
}
