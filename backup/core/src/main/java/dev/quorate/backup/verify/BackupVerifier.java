package dev.quorate.backup.verify;

import dev.quorate.Problem;
import dev.quorate.TransferListener;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.VerificationEvidence;
import dev.quorate.backup.catalog.VerificationRecord;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.MissingRange;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.SnapshotReader;
import dev.quorate.backup.verify.HashKvVerifier.Answer;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.host.local.ScratchDirectory;

import java.io.IOException;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/// Verifies stored backups: their signatures, their integrity, and their HashKV against samples
/// from the cluster.
public final class BackupVerifier {
    private static final Answer NO_LOG = new Answer.Unknown("the archive was not checked");

    private final BackupRepository repository;
    private final VerifyingKey trusted;
    private final VerifyOptions options;
    private final Optional<Archive> archive;

    private record Archive(ChangeLog log, LogCatalog catalog) {}

    /// The result of one check; see [Verdict] and [VerificationRecord].
    private record Finding(
            VerificationLevel level,
            Optional<Problem> problem,
            Optional<VerificationEvidence> evidence,
            Optional<String> note) {
        static final Finding STRUCTURE =
                new Finding(
                        VerificationLevel.STRUCTURE,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty());

        /// @param why why level `hashkv` was not reached
        static Finding structureOnly(String why) {
            return new Finding(
                    VerificationLevel.STRUCTURE,
                    Optional.empty(),
                    Optional.empty(),
                    Optional.of(why));
        }
    }

    /// @param trusted the key that must have signed each backup
    public BackupVerifier(
            BackupRepository repository, VerifyingKey trusted, VerifyOptions options) {
        this(repository, trusted, options, Optional.empty());
    }

    private BackupVerifier(
            BackupRepository repository,
            VerifyingKey trusted,
            VerifyOptions options,
            Optional<Archive> archive) {
        this.repository = repository;
        this.trusted = trusted;
        this.options = options;
        this.archive = archive;
    }

    /// Returns a copy that uses the archive's changes and samples to verify at level `hashkv`.
    public BackupVerifier with(ChangeLog log, LogCatalog catalog) {
        return new BackupVerifier(
                repository, trusted, options, Optional.of(new Archive(log, catalog)));
    }

    /// @param level the level reached; `corrupt` also if an earlier HashKV mismatch has not been
    ///   cleared
    /// @param problem the problem found; for a backup that is not corrupt, a mismatch with a single
    ///   member
    /// @param note why the requested level was not reached
    /// @param wrongChanges the archived revisions that fail the HashKV check although the snapshot
    ///   itself matches
    public record Verdict(
            Backup backup,
            VerificationLevel level,
            Optional<Problem> problem,
            Optional<String> note,
            Optional<MissingRange> wrongChanges) {
        private Verdict(
                Backup backup,
                VerificationLevel level,
                Optional<Problem> problem,
                Optional<String> note) {
            this(backup, level, problem, note, Optional.empty());
        }

        public boolean ok() {
            return problem.isEmpty();
        }
    }

    /// @param wanted [VerificationLevel#CHECKSUM], [VerificationLevel#STRUCTURE] or
    ///   [VerificationLevel#HASHKV]; without an identity, an encrypted backup reaches only
    ///   `checksum`
    /// @throws dev.quorate.backup.format.UnreadableException if the store does not return the
    ///   backup; nothing is recorded then
    public Verdict verify(
            Backup backup,
            VerificationLevel wanted,
            ScratchDirectory scratch,
            TransferListener listener)
            throws IOException, InterruptedException {
        var signatureProblem = backup.signatureStatus().problem("the manifest", trusted);
        if (signatureProblem.isPresent()) {
            return new Verdict(
                    backup, VerificationLevel.CORRUPT, signatureProblem, Optional.empty());
        }
        options.before().pass();
        SnapshotReader reader = repository.reader();
        var decryptable = reader.decryptable(backup.manifest());
        var checkStructure = decryptable && wanted.atLeast(VerificationLevel.STRUCTURE);
        var answer = new AtomicReference<>(NO_LOG);
        var damage =
                reader.inspect(
                        backup.manifest(),
                        checkStructure ? VerificationLevel.STRUCTURE : VerificationLevel.CHECKSUM,
                        scratch,
                        listener,
                        file -> {
                            if (wanted.atLeast(VerificationLevel.HASHKV) && archive.isPresent()) {
                                var log = archive.get();
                                answer.set(
                                        new HashKvVerifier(
                                                        log.log(),
                                                        log.catalog(),
                                                        scratch,
                                                        repository.onlyMember(trusted))
                                                .of(
                                                        backup.manifest(),
                                                        file,
                                                        reader.keyspaceDigest(backup.manifest())));
                            }
                        });
        if (damage.isPresent()) {
            // Preserve an earlier HashKV mismatch, because the object may be only temporarily
            // unavailable.
            return recordVerdict(
                    backup,
                    new Finding(
                            VerificationLevel.CORRUPT,
                            damage.map(found -> new Problem(found.text())),
                            backup.hashMismatch(),
                            Optional.empty()));
        }
        if (!checkStructure) {
            var note =
                    decryptable
                            ? Optional.<String>empty()
                            : Optional.of(
                                    "the backup is encrypted and none of its identities was given");
            return recordVerdict(
                    backup,
                    new Finding(
                            VerificationLevel.CHECKSUM, Optional.empty(), Optional.empty(), note));
        }
        return switch (answer.get()) {
            case Answer.Verified(var sample) ->
                    recordVerdict(
                            backup,
                            new Finding(
                                    VerificationLevel.HASHKV,
                                    Optional.empty(),
                                    Optional.<VerificationEvidence>of(sample),
                                    Optional.empty()));
            case Answer.Mismatch(var problem, var sample) when backup.matchedBefore(sample) ->
                    changesAreWrong(backup, problem, sample.revision());
            case Answer.Mismatch(var problem, var sample) ->
                    recordVerdict(
                            backup,
                            new Finding(
                                    VerificationLevel.CORRUPT,
                                    Optional.of(new Problem(problem)),
                                    Optional.<VerificationEvidence>of(sample),
                                    Optional.empty()));
            case Answer.Disputed(var problem) -> disputed(backup, problem);
            case Answer.Unknown(var why) when wanted.atLeast(VerificationLevel.HASHKV) ->
                    withoutSample(backup, why);
            case Answer.Unknown _ -> recordVerdict(backup, Finding.STRUCTURE);
            case Answer.Unreadable(var why) -> recordVerdict(backup, Finding.structureOnly(why));
        };
    }

    /// Falls back on the members' earlier confirmation of these same bytes, usually from the time
    /// of the snapshot. Samples are uploaded with changes, so an idle cluster never has one.
    private Verdict withoutSample(Backup backup, String why)
            throws IOException, InterruptedException {
        // No member has answered now, so the record must not clear or postdate a mismatch.
        Verdict structure = recordVerdict(backup, Finding.structureOnly(why));
        boolean confirmed =
                backup.verifications().stream()
                        .anyMatch(earlier -> earlier.level() == VerificationLevel.HASHKV);
        if (confirmed && structure.ok()) {
            return new Verdict(
                    backup, VerificationLevel.HASHKV, Optional.empty(), Optional.empty());
        }
        return structure;
    }

    /// Reports a mismatch without recording it, so that one corrupt member cannot invalidate good
    /// backups.
    private Verdict disputed(Backup backup, String problem)
            throws IOException, InterruptedException {
        var itself = recordVerdict(backup, Finding.STRUCTURE);
        return new Verdict(
                backup,
                itself.level(),
                Optional.of(itself.problem().orElse(new Problem(problem))),
                Optional.empty());
    }

    private Verdict changesAreWrong(Backup backup, String problem, long revision)
            throws IOException, InterruptedException {
        var itself =
                recordVerdict(
                        backup,
                        Finding.structureOnly(
                                "the archived changes after the snapshot do not match the members'"
                                        + " HashKV"));
        var why =
                "backup %s matches the members' HashKV, but the archived changes after it do not: %s"
                        .formatted(backup.id(), problem);
        return new Verdict(
                backup,
                itself.level(),
                itself.problem(),
                itself.note(),
                Optional.of(
                        new MissingRange(
                                backup.lineage(),
                                backup.manifest().revision() + 1,
                                revision,
                                List.of(why))));
    }

    private Verdict recordVerdict(Backup backup, Finding found)
            throws IOException, InterruptedException {
        VerificationLevel level = found.level();
        if (options.signer().isPresent()) {
            options.before().pass();
            repository.record(
                    new VerificationRecord(
                            backup.id(),
                            backup.lineage(),
                            backup.manifest().stored(),
                            level,
                            found.problem(),
                            found.evidence(),
                            options.toolVersion(),
                            options.clock().instant().truncatedTo(ChronoUnit.MILLIS)),
                    options.signer().get());
        }
        if (level.verified()
                && level != VerificationLevel.HASHKV
                && backup.hashMismatch().isPresent()) {
            var why = found.note().map("; HashKV was not checked this time: "::concat).orElse("");
            return new Verdict(
                    backup,
                    VerificationLevel.CORRUPT,
                    Optional.of(new Problem(backup.mismatchProblem().orElseThrow().text() + why)),
                    Optional.empty());
        }
        return new Verdict(backup, level, found.problem(), found.note());
    }
}
