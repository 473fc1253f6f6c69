package dev.quorate.app.backup;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.TransferListener;
import dev.quorate.app.BuildVersion;
import dev.quorate.app.ProgressListener;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.log.MissingRange;
import dev.quorate.backup.verify.BackupVerifier;
import dev.quorate.backup.verify.RepositoryCheck;
import dev.quorate.backup.verify.RepositoryProblem;
import dev.quorate.backup.verify.VerificationReport;
import dev.quorate.backup.verify.VerifyOptions;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.control.Cluster;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Reads backups and archive segments back from the store and verifies them.
public final class VerifyService {
    private final InstantSource clock;
    private final BackupScope scope;

    public VerifyService(InstantSource clock, BackupScope scope) {
        this.clock = clock;
        this.scope = scope;
    }

    /// The result of a verification.
    ///
    /// @param items the backups that were checked, then all other objects that have a problem
    /// @param pendingRevisions revisions that can be restored once a pending snapshot is uploaded
    /// @param newestGood the newest backup without a known problem
    /// @param unreadObjects the number of objects that the store did not return, and that were not
    ///   checked
    /// @param encryptedSegments the number of segments that no given identity opens
    public record Result(
            List<Item> items,
            int segments,
            long bytes,
            List<RevisionRange> pendingRevisions,
            Optional<BackupId> newestGood,
            long unreadObjects,
            @JsonIgnore long encryptedSegments,
            @JsonIgnore VerificationReport report) {
        /// Returns whether everything that was checked has reached a level.
        public boolean reached(VerificationLevel level) {
            if (encryptedSegments > 0 && level.atLeast(VerificationLevel.STRUCTURE)) {
                return false;
            }
            return report.verdicts().stream().allMatch(verdict -> verdict.level().atLeast(level));
        }
    }

    /// The result for one backup or other object.
    ///
    /// @param affects the IDs of the backups that the problem affects
    /// @param note the reason why the requested level was not reached
    public record Item(
            String id,
            String level,
            @JsonProperty("passed") boolean ok,
            Optional<Problem> problem,
            List<String> affects,
            List<RevisionRange> lostRevisions,
            Optional<String> note) {}

    /// Verifies one backup, or the newest if `id` is null.
    public Result verifyBackup(
            @Nullable String id, VerificationLevel level, ProgressListener progress)
            throws IOException, InterruptedException {
        try (var transfer = progress.transfer()) {
            var check = check(progress, transfer);
            var backup = id != null ? scope.find(id) : newest();
            requireAnyDecryptable(List.of(backup));
            return result(check.one(backup, level), 0);
        }
    }

    private Backup newest() throws IOException {
        var catalog = scope.catalogOfSigner();
        var newest = catalog.newest();
        if (catalog.unread().backups().stream()
                .anyMatch(id -> newest.isEmpty() || id.compareTo(newest.get().id()) > 0)) {
            throw catalog.unread().error("cannot verify the newest backup");
        }
        return newest.orElseThrow(this::noBackup);
    }

    /// Verifies a percentage of all backups and segments, least recently verified first.
    public Result verifyRepository(int percent, VerificationLevel level, ProgressListener progress)
            throws IOException, InterruptedException {
        try (var transfer = progress.transfer()) {
            var log = scope.log();
            long closed =
                    log.catalog().segments().stream()
                            .filter(entry -> !log.decryptable(entry))
                            .count();
            if (scope.identities().any()) {

                requireAnyDecryptable(
                        scope.catalogOfSigner().backups().stream()
                                .filter(Backup::trusted)
                                .toList());
                if (closed > 0) {
                    progress.warning(
                            "the given identities do not open %s, so only checksums and signatures are checked there"
                                    .formatted(Text.count(closed, "segment")));
                }
            }
            var report = check(progress, transfer).run(percent, level);
            // An empty repository must not pass verification.
            if (report.ok() && report.verdicts().isEmpty() && report.segments() == 0) {
                report.unread().requireNone("nothing was verified");
                throw noBackup();
            }
            return result(report, closed);
        }
    }

    /// Fails if identities were given that decrypt none of the backups. Identities that open some
    /// backups are a change of keys, and those that open none a mistake.
    private void requireAnyDecryptable(List<Backup> backups) {
        var manifests = backups.stream().map(Backup::manifest).toList();
        if (scope.identities().any()
                && manifests.stream().noneMatch(scope.repository().reader()::decryptable)) {
            manifests.reversed().forEach(scope.repository().reader()::requireDecryptable);
        }
    }

    private RepositoryCheck check(ProgressListener progress, TransferListener transfer)
            throws IOException {
        var trusted = scope.requireSigner();
        // What the state knows about the store does not apply to its past.
        boolean past = scope.address().time().isPresent();
        Optional<Cluster> cluster = past ? Optional.empty() : scope.cluster();
        // Results are signed and saved only by a user who can write to the state directory. The
        // daemon could not read files that another user leaves in a directory store.
        var signer =
                cluster.isPresent() && cluster.get().state().writable()
                        ? Optional.of(cluster.get().pki().signer())
                        : Optional.<SigningKey>empty();
        if (signer.isEmpty() && cluster.isPresent()) {
            progress.warning(
                    "the results will not be saved: %s belongs to another user"
                            .formatted(scope.managerState().root()));
        }
        return new RepositoryCheck(
                scope.repository(),
                scope.log(),
                trusted,
                new VerifyOptions(signer, BuildVersion.read(), clock, () -> {}),
                cluster.isPresent()
                        ? RepositoryCheck.LocalState.of(
                                cluster.get().state(), scope.highWatermark())
                        : RepositoryCheck.LocalState.NONE,
                scope.scratch(),
                transfer);
    }

    private OperatorException noBackup() {
        return ErrorCode.NO_BACKUP.error(
                "cluster %s has no backup in %s".formatted(scope.name(), scope.address()),
                Subcommand.BACKUP_NOW.on(scope.name()));
    }

    private Result result(VerificationReport report, long encryptedSegments) {
        var items =
                new ArrayList<>(
                        report.verdicts().stream().map(verdict -> item(verdict, report)).toList());
        var backups = items.stream().map(Item::id).collect(Collectors.toSet());
        report.problems().stream()
                .filter(problem -> !backups.contains(problem.object()))
                .forEach(problem -> items.add(item(problem)));
        return new Result(
                items,
                report.segments(),
                report.bytes(),
                MissingRange.revisionsOf(report.awaited()),
                report.good(),
                report.unread().count(),
                encryptedSegments,
                report);
    }

    private Item item(BackupVerifier.Verdict verdict, VerificationReport report) {
        var id = verdict.backup().id().toString();
        var lost =
                report.problems().stream()
                        .filter(problem -> problem.object().equals(id))
                        .flatMap(problem -> problem.affected().stream())
                        .toList();
        Optional<Problem> problem = verdict.problem();
        if (problem.isEmpty() && !scope.verified()) {
            problem = Optional.of(new Problem("unverified: no signing key is trusted"));
        }
        return new Item(
                id,
                verdict.level().text(),
                verdict.ok() && scope.verified(),
                problem,
                verdict.ok() ? List.of() : List.of(id),
                MissingRange.revisionsOf(lost),
                verdict.note());
    }

    private static Item item(RepositoryProblem problem) {
        return new Item(
                problem.object(),
                VerificationLevel.CORRUPT.text(),
                false,
                Optional.of(new Problem(problem.problem())),
                List.of(),
                MissingRange.revisionsOf(problem.affected()),
                Optional.empty());
    }
}
