package dev.quorate.manager.claim;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.io.Sha256;
import dev.quorate.manager.claim.model.SettingsVersion;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.TreeSet;

/// Derives a settings version from the files in a cluster's state, so that no change can bypass it.
record SettingsFiles(StoredClusterState state) {
    private static final int ID_LENGTH = 6;

    /// Returns a digest of the spec, the CAs, the phase of their rotation and the signing key.
    String digest() throws IOException {
        MessageDigest digest = Sha256.newDigest();
        digest.update(Files.readAllBytes(state.specFile()));
        for (Path file : state.openPki().settingsFiles()) {
            if (Files.exists(file)) {
                digest.update(Files.readAllBytes(file));
            }
        }
        return Sha256.of(digest).hex();
    }

    ClusterSpec spec() throws IOException {
        return new SpecReader(state.directory()).readStored(state.specFile()).orThrow();
    }

    /// @param origin distinguishes this version from others with the same number
    SettingsVersion version(long number, String origin) throws IOException {
        ClusterSpec spec = spec();
        String cas =
                switch (spec) {
                    case ManagedSpec _ -> state.openPki().rotation().describeCas();
                    case AdoptedSpec _ -> "";
                };
        return new SettingsVersion(number, id(origin), id(cas), recipientsId(spec.backup()));
    }

    static String recipientsId(ClusterSpec.BackupSettings backup) {
        return id(new TreeSet<>(backup.recipients()) + " " + new TreeSet<>(backup.escrow()));
    }

    private static String id(String text) {
        return HexFormat.of()
                .formatHex(Sha256.newDigest().digest(text.getBytes(UTF_8)))
                .substring(0, ID_LENGTH);
    }
}
