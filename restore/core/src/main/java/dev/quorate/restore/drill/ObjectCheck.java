package dev.quorate.restore.drill;

import dev.quorate.backup.catalog.DrillRecord;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.kubernetes.EncryptionConfig;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.backup.kubernetes.UnreadableValueException;
import dev.quorate.backup.kubernetes.UnreadableValueException.Kind;
import dev.quorate.backup.repository.ControlPlaneFiles.Version;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/// Decodes the Kubernetes objects of one drill, and decrypts them with the keys in the saved
/// control plane files. It keeps only counts.
public final class ObjectCheck {
    private final ObjectDecoder newestKeys;
    private final ObjectDecoder allKeys;
    private final List<DrillRecord.SavedFiles> files;

    /// Whether there are saved files and all were opened. Only then is a key known to be lost.
    private final boolean complete;

    private final boolean newestOpened;

    private long objects;
    private long decoded;
    private long decrypted;
    private long retired;
    private long kms;
    private long withoutKey;

    /// @param versions oldest first
    public ObjectCheck(List<Version> versions, AgeIdentities identities) throws IOException {
        var byNode = new TreeMap<String, Version>();
        versions.forEach(version -> byNode.put(version.node(), version));
        var newest = List.copyOf(byNode.values());
        newestKeys = new ObjectDecoder(EncryptionConfig.NONE.withSaved(newest, identities), "");
        allKeys = new ObjectDecoder(EncryptionConfig.NONE.withSaved(versions, identities), "");
        files =
                newest.stream()
                        .map(at -> new DrillRecord.SavedFiles(at.node(), at.savedAt()))
                        .toList();
        complete =
                !versions.isEmpty() && versions.stream().allMatch(at -> at.opensWith(identities));
        newestOpened = newest.stream().allMatch(at -> at.opensWith(identities));
    }

    void add(byte[] key, byte[] value) {
        if (allKeys.key(key).isEmpty()) {
            return;
        }
        objects++;
        var failure = failure(newestKeys, key, value);
        if (failure.equals(Optional.of(Kind.KEY))) {
            failure = failure(allKeys, key, value);
            retired += failure.isEmpty() && newestOpened ? 1 : 0;
        }
        if (failure.isEmpty()) {
            decoded++;
            decrypted += EncryptionConfig.isEncrypted(value) ? 1 : 0;
        } else if (failure.get() == Kind.KMS) {
            kms++;
        } else if (failure.get() == Kind.KEY) {
            withoutKey++;
        }
    }

    private static Optional<Kind> failure(ObjectDecoder decoder, byte[] key, byte[] value) {
        try {
            var _ = decoder.decode(key, value);
            return Optional.empty();
        } catch (UnreadableValueException unreadable) {
            return Optional.of(unreadable.kind());
        }
    }

    /// Returns empty unless an API server wrote a value. Other applications also use `/registry`.
    Optional<DrillRecord.Kubernetes> result() {
        long recognized = decoded + kms + withoutKey;
        if (recognized == 0) {
            return Optional.empty();
        }
        return Optional.of(
                new DrillRecord.Kubernetes(
                        objects,
                        decoded,
                        decrypted,
                        retired,
                        objects - recognized,
                        kms,
                        complete ? 0 : withoutKey,
                        complete ? withoutKey : 0,
                        files));
    }
}
