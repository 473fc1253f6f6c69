package dev.quorate.backup.verify;

import dev.quorate.backup.archiver.PendingBaseSnapshot;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.ScratchDirectory;
import dev.quorate.backup.format.TransferListener;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.log.RecoveryWindow.Hole;
import dev.quorate.backup.log.segment.ChainKey;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.status.ChainKeys;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.verify.BackupVerifier.Verdict;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.state.file.FileClusterState;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Verifies all or a rotating share of a cluster's backups and segments, and checks that no object
/// known to this manager is missing.
public final class RepositoryCheck {
    private final BackupRepository backups;
    private final ChangeLog log;
    private final VerifyingKey trusted;
    private final VerifyOptions looker;
    private final BackupVerifier verifier;
    private final Known known;
    private final ScratchDirectory scratch;
    private final TransferListener listener;

    /// The local state that the check uses in addition to the store.
    ///
    /// @param highest the data that the store must contain; see [HighWatermark]
    /// @param turn the file that records the last verified segment; empty to always start at the
    ///   first
    /// @param home the cluster's state directory, if its last backup went to this store
    /// @param chains the chain key of each lineage, or [ChainKey#NONE] if unavailable
    /// @param lateBase the pending base snapshot, if any
    public record Known(
            HighWatermark highest,
            Optional<Path> turn,
            Optional<FileClusterState> home,
            Function<LineageId, ChainKey> chains,
            Optional<PendingBaseSnapshot.Due> lateBase) {
        public static final Known NOTHING = new Known(HighWatermark.NONE, Optional.empty());

        public Known(HighWatermark highest, Optional<Path> turn) {
            this(highest, turn, Optional.empty(), _ -> ChainKey.NONE, Optional.empty());
        }

        /// Reads the local state. Progress is saved only if the state directory is writable.
        public static Known of(FileClusterState home, HighWatermark highest) throws IOException {
            // The last escrow was uploaded to the same store as the last backup.
            var elsewhere =
                    LatestBackup.read(home)
                            .flatMap(latest -> BackupId.parse(latest.id()))
                            .filter(last -> !highest.backup().equals(Optional.of(last)))
                            .isPresent();
            return new Known(
                    highest,
                    home.writable()
                            ? Optional.of(
                                    home.directory().resolve("records").resolve("verified-segment"))
                            : Optional.empty(),
                    highest.backup().filter(_ -> !elsewhere).map(_ -> home),
                    ChainKeys.known(home),
                    PendingBaseSnapshot.due(home));
        }
    }

    public RepositoryCheck(
            BackupRepository backups,
            ChangeLog log,
            VerifyingKey trusted,
            VerifyOptions looker,
            Known known,
            ScratchDirectory scratch,
            TransferListener listener) {
        this.backups = backups;
        this.log = log;
        this.trusted = trusted;
        this.looker = looker;
        this.verifier = new BackupVerifier(backups, trusted, looker);
        this.known = known;
        this.scratch = scratch;
        this.listener = listener;
    }

    /// Verifies a share of the stored bytes, starting with the objects that were checked least
    /// recently.
    ///
    /// @param percent 1 to 100
    /// @param level the level for backups; see [BackupVerifier#verify]
    public VerificationReport run(int percent, VerificationLevel level)
            throws IOException, InterruptedException {
        var stored = backups.catalogue();
        var catalogue = stored.promised();
        var segments = log.catalogue();
        var window = RecoveryWindow.of(catalogue, segments, trusted);
        var problems = new ArrayList<RepositoryProblem>();
        var checker = verifier.with(log, segments);
        var looked = new ArrayList<Verdict>();
        for (var backup : due(catalogue, percent)) {
            looked.add(checker.verify(backup, level, scratch, listener));
        }
        var verdicts = withoutRemoved(looked);
        var due = due(segments, percent);
        var entries = withDamaged(due, segments);
        var damaged = new LinkedHashMap<Entry, RepositoryProblem>();
        for (var entry : entries) {
            inspect(entry, catalogue, segments, window)
                    .ifPresent(problem -> damaged.put(entry, problem));
        }
        var left = withoutReplaced(damaged);
        problems.addAll(left.values());
        rememberDamaged(left.keySet(), entries, segments);
        rememberTurn(due, percent);
        problems.addAll(0, ofBackups(verdicts, catalogue, segments, window));
        var whole = new CompletenessCheck(catalogue, segments, window, known, trusted);
        problems.addAll(whole.problems());
        problems.addAll(ofRecords());
        return new VerificationReport(
                verdicts,
                entries.size(),
                verdicts.stream()
                                .map(Verdict::backup)
                                .filter(this::ours)
                                .mapToLong(backup -> backup.manifest().stored().bytes())
                                .sum()
                        + entries.stream().mapToLong(at -> at.segment().objectBytes()).sum(),
                problems,
                whole.awaited(),
                good(stored, verdicts));
    }

    /// Verifies a single backup.
    public VerificationReport one(Backup backup, VerificationLevel level)
            throws IOException, InterruptedException {
        var stored = backups.catalogue();
        var catalogue = stored.promised();
        var segments = log.catalogue();
        var window = RecoveryWindow.of(catalogue, segments, trusted);
        var verdicts =
                List.of(
                        verifier.with(log, segments)
                                .verify(backup.promised(), level, scratch, listener));
        var problems = new ArrayList<>(ofBackups(verdicts, catalogue, segments, window));
        backups.strangeProofs(trusted, backup.manifest())
                .forEach(strange -> problems.add(RepositoryProblem.of(strange)));
        return new VerificationReport(
                verdicts,
                0,
                backup.manifest().stored().bytes(),
                problems,
                List.of(),
                good(stored, verdicts));
    }

    /// Selects the backups to verify. Untrusted backups can claim any size and age, so they do not
    /// count toward the share. They are reported every time, without reading their data.
    private List<Backup> due(Catalog catalogue, int percent) {
        var due =
                VerificationSampler.first(
                        catalogue.backups().stream()
                                .filter(this::ours)
                                .sorted(Comparator.comparing(Backup::lookedAt))
                                .toList(),
                        backup -> backup.manifest().stored().bytes(),
                        percent);
        return Stream.concat(
                        due.stream(), catalogue.backups().stream().filter(backup -> !ours(backup)))
                .toList();
    }

    private boolean ours(Backup backup) {
        return backup.signing().by(trusted);
    }

    private List<Entry> due(LogCatalog segments, int percent) throws IOException {
        var row = segments.segments().stream().sorted(Comparator.comparing(Entry::key)).toList();
        var turned =
                known.turn().isPresent() && Files.exists(known.turn().get())
                        ? VerificationSampler.behind(
                                row,
                                entry -> entry.key().text(),
                                Files.readString(known.turn().get()).strip())
                        : row;
        return VerificationSampler.first(turned, entry -> entry.segment().objectBytes(), percent);
    }

    /// Adds the segments that were corrupt last time. Their regular turn could be days away, and
    /// the recovery window still includes their revisions.
    private List<Entry> withDamaged(List<Entry> due, LogCatalog segments) throws IOException {
        var damaged = damagedBefore();
        return Stream.concat(
                        due.stream(),
                        segments.segments().stream()
                                .filter(entry -> damaged.contains(entry.key().text())))
                .distinct()
                .toList();
    }

    private Set<String> damagedBefore() throws IOException {
        var file = damagedFile();
        return file.isPresent() && Files.exists(file.get())
                ? Set.copyOf(Files.readAllLines(file.get()))
                : Set.of();
    }

    /// Saves the list of corrupt segments, preserving entries that a concurrent check added.
    ///
    /// @param read the segments checked in this run
    private void rememberDamaged(Set<Entry> damaged, List<Entry> read, LogCatalog segments)
            throws IOException {
        var before = damagedBefore();
        var now =
                segments.segments().stream()
                        .filter(entry ->
                                damaged.contains(entry)
                                        || (before.contains(entry.key().text())
                                                && !read.contains(entry)))
                        .map(entry -> entry.key().text())
                        .collect(Collectors.toSet());
        if (damagedFile().isPresent() && !now.equals(before)) {
            looker.before().pass();
            DurableFiles.replace(
                    damagedFile().get(),
                    now.stream()
                            .map(key -> key + "\n")
                            .collect(Collectors.joining())
                            .getBytes(StandardCharsets.US_ASCII));
        }
    }

    /// Applies only to the store of the last backup, because another store may have an intact copy.
    private Optional<Path> damagedFile() {
        return known.turn()
                .filter(_ -> known.highest().backup().isPresent())
                .map(turn -> turn.resolveSibling("corrupt-segments"));
    }

    private void rememberTurn(List<Entry> entries, int percent) throws IOException {
        if (known.turn().isPresent() && percent < VerificationSampler.WHOLE && !entries.isEmpty()) {
            looker.before().pass();
            DurableFiles.replace(
                    known.turn().get(),
                    (entries.getLast().key().text() + "\n").getBytes(StandardCharsets.US_ASCII));
        }
    }

    /// Drops the failures of backups that retention deleted during the check. Retention always
    /// leaves a newer usable backup, so without one the loss is still reported.
    private List<Verdict> withoutRemoved(List<Verdict> verdicts) throws IOException {
        if (verdicts.stream().allMatch(Verdict::ok)) {
            return verdicts;
        }
        var now = backups.catalogue();
        var left = new ArrayList<Verdict>();
        for (var verdict : verdicts) {
            var manifest = verdict.backup().manifest();
            if (verdict.ok() || backups.published(manifest) || !outlived(manifest, now)) {
                left.add(verdict);
            }
        }
        return left;
    }

    private boolean outlived(Manifest manifest, Catalog now) {
        return now.backups().stream()
                .anyMatch(later ->
                        later.lineage().equals(manifest.lineage())
                                && later.manifest().revision() >= manifest.revision()
                                && later.choosable(trusted));
    }

    /// Drops the failures of segments that were merged or deleted by retention during the check.
    private Map<Entry, RepositoryProblem> withoutReplaced(Map<Entry, RepositoryProblem> damaged)
            throws IOException {
        if (damaged.isEmpty()) {
            return damaged;
        }
        var now = log.catalogue();
        var left = new LinkedHashMap<>(damaged);
        for (var entry : damaged.keySet()) {
            if (!log.published(entry) && now.accountsFor(entry)) {
                left.remove(entry);
            }
        }
        return left;
    }

    private Optional<RepositoryProblem> inspect(
            Entry entry, Catalog catalogue, LogCatalog segments, RecoveryWindow window)
            throws IOException {
        looker.before().pass();
        listener.begun("reading " + entry.name(), entry.segment().objectBytes());
        var problem = log.inspect(entry, scratch);
        listener.moved(entry.segment().objectBytes());
        return problem.map(text -> {
            var left = RecoveryWindow.of(catalogue, segments.without(entry), trusted);
            return new RepositoryProblem(entry.key().text(), text, window.lostIn(left, text));
        });
    }

    private List<RepositoryProblem> ofBackups(
            List<Verdict> verdicts, Catalog catalogue, LogCatalog segments, RecoveryWindow window) {
        var findings = new ArrayList<RepositoryProblem>();
        for (var verdict : verdicts) {
            verdict.problem()
                    .ifPresent(problem -> {
                        var left =
                                RecoveryWindow.of(
                                        catalogue.without(verdict.backup()), segments, trusted);
                        findings.add(
                                new RepositoryProblem(
                                        verdict.backup().id().toString(),
                                        problem,
                                        window.lostIn(left, problem)));
                    });
            verdict.wrongChanges()
                    .ifPresent(
                            wrong -> findings.add(ofChanges(wrong, catalogue, segments, window)));
        }
        return findings;
    }

    private RepositoryProblem ofChanges(
            Hole wrong, Catalog catalogue, LogCatalog segments, RecoveryWindow window) {
        var entries =
                segments.segments().stream()
                        .filter(entry ->
                                entry.lineage().equals(wrong.lineage())
                                        && entry.first() <= wrong.last()
                                        && entry.last() >= wrong.first())
                        .toList();
        var left = RecoveryWindow.of(catalogue, segments.without(entries), trusted);
        var problem = String.join("; ", wrong.reasons());
        return new RepositoryProblem(
                CompletenessCheck.place(wrong.lineage()), problem, window.lostIn(left, problem));
    }

    /// Reports untrusted cluster and lineage manifests, verification records and escrow objects.
    private List<RepositoryProblem> ofRecords() throws IOException {
        looker.before().pass();
        var strange = new ArrayList<>(backups.lineages(trusted).strange());
        strange.addAll(backups.strangeProofs(trusted));
        backups.strangeCard(trusted).ifPresent(strange::add);
        if (known.home().isPresent()) {
            backups.strangeEscrow(known.home().get()).ifPresent(strange::add);
        }
        return strange.stream().map(RepositoryProblem::of).toList();
    }

    private Optional<BackupId> good(Catalog stored, List<Verdict> verdicts) {
        return stored.backups().stream()
                .filter(backup -> backup.choosable(trusted))
                .filter(backup ->
                        verdicts.stream()
                                .filter(at -> !at.ok())
                                .noneMatch(at -> at.backup().equals(backup.promised())))
                .map(Backup::id)
                .max(Comparator.naturalOrder());
    }
}
