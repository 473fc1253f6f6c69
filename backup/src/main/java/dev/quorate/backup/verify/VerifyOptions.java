package dev.quorate.backup.verify;

import dev.quorate.backup.repository.SnapshotUploader;
import dev.quorate.certs.SigningKey;

import java.time.InstantSource;
import java.util.Optional;

/// Who looks, and how.
///
/// @param prover signs what was found, so that it counts later; without it the finding is only
///   told. It must be the private half of the key that is trusted
/// @param before is passed before each look, which may take long, and before what it found is kept
public record VerifyOptions(
        Optional<SigningKey> prover,
        String toolVersion,
        InstantSource clock,
        SnapshotUploader.Gate before) {}
