package dev.quorate.backup.verify;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.VerificationEvidence;
import dev.quorate.backup.catalog.VerificationRecord;
import dev.quorate.backup.format.ScratchDirectory;
import dev.quorate.backup.format.TransferListener;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.RecoveryWindow.Hole;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.verify.HashKvVerifier.Answer;
import dev.quorate.certs.VerifyingKey;

import java.io.IOException;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/// Looks at backups again: who signed them, whether they are still what was stored, and whether
/// they are what the cluster had.
public final class BackupVerifier {
    private static final Answer NO_LOG = new Answer.Unknown("no archive was looked at");

    private final BackupRepository backups;
    private final VerifyingKey trusted;
    private final VerifyOptions looker;
    private final Optional<Archive> archive;

    private record Archive(ChangeLog log, LogCatalog catalogue) {}

    /// @param trusted whose backups count
    public BackupVerifier(BackupRepository backups, VerifyingKey trusted, VerifyOptions looker) {
        this(backups, trusted, looker, Optional.empty());
    }

    private BackupVerifier(
            BackupRepository backups,
            VerifyingKey trusted,
            VerifyOptions looker,
            Optional<Archive> archive) {
        this.backups = backups;
        this.trusted = trusted;
        this.looker = looker;
        this.archive = archive;
    }

    /// The same with the archive, whose changes and samples show whether a backup is `true`.
    public BackupVerifier with(ChangeLog log, LogCatalog catalogue) {
        return new BackupVerifier(
                backups, trusted, looker, Optional.of(new Archive(log, catalogue)));
    }

    /// @param level what is proven now; `damaged` also where members had other data at an earlier
    ///   look, and this one did not find that they have the same
    /// @param problem empty when nothing is wrong; of a backup that is not damaged, what one member
    ///   says against it
    /// @param note why no more is proven, when more was wanted
    /// @param wrongChanges behind the backup, which itself is what members had; empty when nothing
    ///   speaks against them alone
    public record Verdict(
            Backup backup,
            VerificationLevel level,
            Optional<String> problem,
            Optional<String> note,
            Optional<Hole> wrongChanges) {
        private Verdict(
                Backup backup,
                VerificationLevel level,
                Optional<String> problem,
                Optional<String> note) {
            this(backup, level, problem, note, Optional.empty());
        }

        public boolean ok() {
            return problem.isEmpty();
        }
    }

    /// @param wanted [VerificationLevel#CHECKSUM], [VerificationLevel#STRUCTURE] or
    ///   [VerificationLevel#HASHKV]; of what is sealed, only the stored bytes can be looked at
    ///   without an identity
    public Verdict verify(
            Backup backup,
            VerificationLevel wanted,
            ScratchDirectory scratch,
            TransferListener listener)
            throws IOException, InterruptedException {
        var stranger = backup.signing().problem("its manifest", trusted);
        if (stranger.isPresent()) {
            return new Verdict(backup, VerificationLevel.DAMAGED, stranger, Optional.empty());
        }
        looker.before().pass();
        var openable = backups.openable(backup.manifest());
        var closely = openable && wanted.atLeast(VerificationLevel.STRUCTURE);
        var answer = new AtomicReference<>(NO_LOG);
        var damage =
                backups.inspect(
                        backup.manifest(),
                        closely ? VerificationLevel.STRUCTURE : VerificationLevel.CHECKSUM,
                        scratch,
                        listener,
                        file -> {
                            if (wanted.atLeast(VerificationLevel.HASHKV) && archive.isPresent()) {
                                var log = archive.get();
                                answer.set(
                                        new HashKvVerifier(
                                                        log.log(),
                                                        log.catalogue(),
                                                        scratch,
                                                        backups.onlyMember(trusted))
                                                .of(backup.manifest(), file));
                            }
                        });
        if (damage.isPresent()) {
            // What members had is not forgotten over it: the object may only be away for a while.
            return tell(
                    backup,
                    VerificationLevel.DAMAGED,
                    damage.map(found -> found.text()),
                    backup.contradiction(),
                    Optional.empty());
        }
        if (!closely) {
            var note =
                    openable
                            ? Optional.<String>empty()
                            : Optional.of("it is encrypted, and no identity was given");
            return tell(
                    backup, VerificationLevel.CHECKSUM, Optional.empty(), Optional.empty(), note);
        }
        return switch (answer.get()) {
            case Answer.Proven(var sample) ->
                    tell(
                            backup,
                            VerificationLevel.HASHKV,
                            Optional.empty(),
                            Optional.<VerificationEvidence>of(sample),
                            Optional.empty());
            case Answer.Contradicted(var problem, var sample) when backup.trueBefore(sample) ->
                    changesAreWrong(backup, problem, sample.revision());
            case Answer.Contradicted(var problem, var sample) ->
                    tell(
                            backup,
                            VerificationLevel.DAMAGED,
                            Optional.of(problem),
                            Optional.<VerificationEvidence>of(sample),
                            Optional.empty());
            case Answer.Disputed(var problem) -> disputed(backup, problem);
            case Answer.Unknown(var why) ->
                    tell(
                            backup,
                            VerificationLevel.STRUCTURE,
                            Optional.empty(),
                            Optional.empty(),
                            wanted.atLeast(VerificationLevel.HASHKV)
                                    ? Optional.of(why)
                                    : Optional.empty());
        };
    }

    /// It is told and not kept: a member that is damaged must not take good backups with it.
    private Verdict disputed(Backup backup, String problem)
            throws IOException, InterruptedException {
        var itself =
                tell(
                        backup,
                        VerificationLevel.STRUCTURE,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty());
        return new Verdict(
                backup,
                itself.level(),
                Optional.of(itself.problem().orElse(problem)),
                Optional.empty());
    }

    private Verdict changesAreWrong(Backup backup, String problem, long revision)
            throws IOException, InterruptedException {
        var itself =
                tell(
                        backup,
                        VerificationLevel.STRUCTURE,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.of("the changes behind it are not what members had"));
        var why =
                "backup %s is what members had, and the changes behind it are not: %s"
                        .formatted(backup.id(), problem);
        return new Verdict(
                backup,
                itself.level(),
                itself.problem(),
                itself.note(),
                Optional.of(
                        new Hole(
                                backup.lineage(),
                                backup.manifest().revision() + 1,
                                revision,
                                List.of(why))));
    }

    private Verdict tell(
            Backup backup,
            VerificationLevel level,
            Optional<String> problem,
            Optional<VerificationEvidence> evidence,
            Optional<String> note)
            throws IOException, InterruptedException {
        if (looker.prover().isPresent()) {
            looker.before().pass();
            backups.record(
                    new VerificationRecord(
                            backup.id(),
                            backup.lineage(),
                            backup.manifest().stored(),
                            level,
                            problem,
                            evidence,
                            looker.toolVersion(),
                            looker.clock().instant().truncatedTo(ChronoUnit.MILLIS)),
                    looker.prover().get());
        }
        if (level.verified()
                && level != VerificationLevel.HASHKV
                && backup.contradiction().isPresent()) {
            var why = note.map("; not this one: "::concat).orElse("");
            return new Verdict(
                    backup,
                    VerificationLevel.DAMAGED,
                    Optional.of(Backup.CONTRADICTED + why),
                    Optional.empty());
        }
        return new Verdict(backup, level, problem, note);
    }
}
