package dev.quorate.backup.verify;

import dev.quorate.backup.repository.SnapshotUploader;
import dev.quorate.certs.SigningKey;

import java.time.InstantSource;
import java.util.Optional;

/// The options for a verification run.
///
/// @param signer the private half of the trusted key, for signing verification records; without it,
///   results are reported but not stored
/// @param before called before each check and before its result is stored
public record VerifyOptions(
        Optional<SigningKey> signer,
        String toolVersion,
        InstantSource clock,
        SnapshotUploader.Gate before) {}
