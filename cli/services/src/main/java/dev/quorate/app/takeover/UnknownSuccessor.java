package dev.quorate.app.takeover;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.Successions;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.claim.SignedSettings;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecDiff;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// The contents of a store in which an unknown key claims to replace the signing key. Anyone who
/// can write to the store may have signed them, so they only inform the operator.
///
/// @param stated the settings that the unknown key has signed, if they are readable
/// @param recipients those of the newest trusted backup from before the key was replaced
/// @param uncovered the backups that a takeover would not endorse
record UnknownSuccessor(
        Optional<SignedSettings> stated, List<String> recipients, UncoveredBackups uncovered) {

    /// Returns empty if no key says that it has replaced this one.
    static Optional<UnknownSuccessor> find(BackupRepository repository, VerifyingKey key)
            throws IOException {
        Successions successions = repository.successions();
        if (successions.replacement(key).isEmpty()) {
            return Optional.empty();
        }
        List<VerifyingKey> rivals = successions.rivals(key);
        Optional<SignedSettings> stated = Optional.empty();
        for (VerifyingKey rival : rivals) {
            SignedSettings settings = repository.claims(rival, "").settings();
            if (settings.newest().isPresent()) {
                stated = Optional.of(settings);
            }
        }

        List<VerifyingKey> endorsing = successions.withEndorsements(rivals);
        var covered = new ArrayList<Backup>();
        var uncovered = new ArrayList<Backup>();
        for (Backup backup : UncoveredBackups.ofAllSigners(repository)) {
            SignatureStatus signature = backup.signatureStatus();
            if (signature.isSignedBy(key) && endorsing.stream().noneMatch(signature::isRevokedBy)) {
                covered.add(backup);
            } else {
                uncovered.add(backup);
            }
        }
        List<String> recipients =
                covered.stream()
                        .max(Comparator.comparing(Backup::id))
                        .flatMap(backup -> backup.manifest().encryption())
                        .map(Manifest.Encryption::recipients)
                        .orElse(List.of());
        return Optional.of(
                new UnknownSuccessor(stated, recipients, UncoveredBackups.of(uncovered, key)));
    }

    /// Returns what a spec weakens. The successor has overwritten the trusted settings, and the
    /// replaced manager may have changed its own spec and backups since.
    ///
    /// @param signed the settings that the trusted key has signed
    /// @param outdated whether that key has signed settings that the state lacks. The successor's
    ///   word then does not make an unknown retention known
    List<SpecDiff.Change> weakenings(SignedSettings signed, boolean outdated, ClusterSpec spec) {
        boolean unknown = signed.unreadable() && (outdated || stated.isEmpty());
        var found =
                new ArrayList<>(
                        new SignedSettings(signed.newest(), unknown, recipients).weakenings(spec));
        stated.ifPresent(settings -> found.addAll(settings.weakenings(spec)));
        return found;
    }
}
