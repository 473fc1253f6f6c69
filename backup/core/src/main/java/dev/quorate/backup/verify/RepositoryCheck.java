package dev.quorate.backup.verify;

import dev.quorate.Problem;
import dev.quorate.TransferListener;
import dev.quorate.backup.archiver.PendingBaseSnapshot;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.UnreadObjects;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.history.Branches;
import dev.quorate.backup.history.HistoryFindings;
import dev.quorate.backup.history.StoredHistory;
import dev.quorate.backup.history.UnrecordedForks;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.log.MissingRange;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.log.segment.ChainKey;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.status.ChainKeys;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.verify.BackupVerifier.Verdict;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.state.directory.StoredClusterState;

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

/// Verifies all or a rotating share of a cluster's backups and segments, and checks that no object
/// known to this manager is missing.
public final class RepositoryCheck {
    private final BackupRepository repository;
    private final ChangeLog log;
    private final VerifyingKey trusted;
    private final VerifyOptions options;
    private final BackupVerifier verifier;
    private final LocalState local;
    private final ScratchDirectory scratch;
    private final TransferListener listener;

    /// Returns the revisions whose objects the listing shows to be missing or unusable.
    public static List<MissingRange> unrecordedLosses(StoredHistory history) {
        Catalog catalog = history.backups().assumingComplete();
        RecoveryWindow window = RecoveryWindow.of(catalog, history.log());
        return new CompletenessCheck(catalog, history.log(), window, LocalState.NONE)
                .problems().stream().flatMap(problem -> problem.affected().stream()).toList();
    }

    /// The local state that the check uses in addition to the store.
    ///
    /// @param watermark the data that the store must contain; see [HighWatermark]
    /// @param cursorFile the file that records the last verified segment; empty to always start at
    ///   the first
    /// @param state the cluster's state directory, if its last backup went to this store
    /// @param chains the chain key of each lineage, or [ChainKey#NONE] if unavailable
    /// @param pendingSnapshot the pending base snapshot, if any
    public record LocalState(
            HighWatermark watermark,
            Optional<Path> cursorFile,
            Optional<StoredClusterState> state,
            Function<LineageId, ChainKey> chains,
            Optional<PendingBaseSnapshot.Due> pendingSnapshot) {
        public static final LocalState NONE = new LocalState(HighWatermark.NONE, Optional.empty());

        public LocalState(HighWatermark watermark, Optional<Path> cursorFile) {
            this(watermark, cursorFile, Optional.empty(), _ -> ChainKey.NONE, Optional.empty());
        }

        /// Reads the local state. Progress is saved only if the state directory is writable.
        public static LocalState of(StoredClusterState state, HighWatermark watermark)
                throws IOException {
            // The last escrow was uploaded to the same store as the last backup.
            var elsewhere =
                    LatestBackup.read(state)
                            .flatMap(latest -> BackupId.parse(latest.id()))
                            .filter(last -> !watermark.backup().equals(Optional.of(last)))
                            .isPresent();
            Optional<StoredClusterState> writer = Optional.empty();
            if (watermark.backup().isPresent() && !elsewhere) {
                writer = Optional.of(state);
            }
            return new LocalState(
                    watermark,
                    state.writable()
                            ? Optional.of(
                                    state.directory()
                                            .resolve("records")
                                            .resolve("verified-segment"))
                            : Optional.empty(),
                    writer,
                    ChainKeys.known(state),
                    PendingBaseSnapshot.due(state));
        }
    }

    public RepositoryCheck(
            BackupRepository repository,
            ChangeLog log,
            VerifyingKey trusted,
            VerifyOptions options,
            LocalState local,
            ScratchDirectory scratch,
            TransferListener listener) {
        this.repository = repository;
        this.log = log;
        this.trusted = trusted;
        this.options = options;
        this.verifier = new BackupVerifier(repository, trusted, options);
        this.local = local;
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
        var stored = catalog();
        var catalog = stored.assumingComplete();
        var segments = log.catalog();
        var window = RecoveryWindow.of(catalog, segments);
        var problems = new ArrayList<RepositoryProblem>();
        var history = new StoredHistory(stored, segments, repository.lineages(trusted));
        var unread = new UnreadObjects.Collector();
        unread.addAll(history.unread());
        var verdicts =
                withoutRemoved(
                        checkBackups(
                                catalog, verifier.with(log, segments), level, percent, unread));
        var entries = new ArrayList<Entry>();
        var corrupt = new LinkedHashMap<Entry, RepositoryProblem>();
        VerificationSampler.Check<Entry> check =
                entry -> {
                    try {
                        inspect(entry, catalog, segments, window)
                                .ifPresent(problem -> corrupt.put(entry, problem));
                        entries.add(entry);
                        return true;
                    } catch (UnreadableException failure) {
                        unread.add(failure);
                        return false;
                    }
                };
        var due =
                VerificationSampler.checkShare(
                        inTurn(segments), entry -> entry.segment().objectBytes(), percent, check);
        for (var entry : otherKnownCorrupt(due, segments)) {
            check.read(entry);
        }
        var left = withoutReplaced(corrupt);
        problems.addAll(left.values());
        saveCorrupt(left.keySet(), entries, segments);
        saveCursor(due, percent);
        problems.addAll(0, ofBackups(verdicts, catalog, segments, window));
        var completeness = new CompletenessCheck(catalog, segments, window, local);
        problems.addAll(completeness.problems());
        problems.addAll(ofRecords(history, unread));
        problems.addAll(ofHistory(history, window));
        return new VerificationReport(
                verdicts,
                entries.size(),
                verdicts.stream()
                                .map(Verdict::backup)
                                .filter(Backup::trusted)
                                .mapToLong(backup -> backup.manifest().stored().bytes())
                                .sum()
                        + entries.stream().mapToLong(at -> at.segment().objectBytes()).sum(),
                problems,
                completeness.awaited(),
                good(stored, segments, verdicts),
                unread.result());
    }

    /// Verifies a single backup.
    ///
    /// @throws UnreadableException if the store does not return it
    public VerificationReport one(Backup backup, VerificationLevel level)
            throws IOException, InterruptedException {
        var stored = catalog();
        var catalog = stored.assumingComplete();
        var segments = log.catalog();
        var window = RecoveryWindow.of(catalog, segments);
        var verdicts =
                List.of(
                        verifier.with(log, segments)
                                .verify(backup.assumingComplete(), level, scratch, listener));
        var problems = new ArrayList<>(ofBackups(verdicts, catalog, segments, window));
        var unread = new UnreadObjects.Collector();
        repository
                .untrustedRecords(trusted, backup.manifest(), unread)
                .forEach(untrusted -> problems.add(RepositoryProblem.of(untrusted)));
        return new VerificationReport(
                verdicts,
                0,
                backup.manifest().stored().bytes(),
                problems,
                List.of(),
                good(stored, segments, verdicts),
                unread.result());
    }

    /// Verifies a share of the backups. Untrusted backups can state any size and age, so they do
    /// not count toward the share. They are reported every time, without reading their data.
    private List<Verdict> checkBackups(
            Catalog catalog,
            BackupVerifier checker,
            VerificationLevel level,
            int percent,
            UnreadObjects.Collector unread)
            throws IOException, InterruptedException {
        var verdicts = new ArrayList<Verdict>();
        var own =
                catalog.backups().stream()
                        .filter(Backup::trusted)
                        .sorted(Comparator.comparing(Backup::checkedAt))
                        .toList();
        VerificationSampler.checkShare(
                own,
                backup -> backup.manifest().stored().bytes(),
                percent,
                backup -> {
                    try {
                        verdicts.add(checker.verify(backup, level, scratch, listener));
                        return true;
                    } catch (UnreadableException failure) {
                        unread.add(failure);
                        return false;
                    }
                });
        for (var backup : catalog.backups()) {
            if (!backup.trusted()) {
                verdicts.add(checker.verify(backup, level, scratch, listener));
            }
        }
        return verdicts;
    }

    /// Lists the backups. The repository has no key if only the store names the signer.
    private Catalog catalog() throws IOException {
        return repository.catalog().markedFor(trusted);
    }

    private List<Entry> inTurn(LogCatalog segments) throws IOException {
        var sorted = segments.segments().stream().sorted(Comparator.comparing(Entry::key)).toList();
        return local.cursorFile().isPresent() && Files.exists(local.cursorFile().get())
                ? VerificationSampler.rotateAfter(
                        sorted,
                        entry -> entry.key().text(),
                        Files.readString(local.cursorFile().get()).strip())
                : sorted;
    }

    /// Returns the other segments that were corrupt last time. Their regular turn could be days
    /// away, and the recovery window still includes their revisions.
    private List<Entry> otherKnownCorrupt(List<Entry> due, LogCatalog segments) throws IOException {
        var corrupt = knownCorrupt();
        return segments.segments().stream()
                .filter(entry -> corrupt.contains(entry.key().text()) && !due.contains(entry))
                .toList();
    }

    private Set<String> knownCorrupt() throws IOException {
        var file = corruptListFile();
        return file.isPresent() && Files.exists(file.get())
                ? Set.copyOf(Files.readAllLines(file.get()))
                : Set.of();
    }

    /// Saves the list of corrupt segments, preserving entries that a concurrent check added.
    ///
    /// @param read the segments checked in this run
    private void saveCorrupt(Set<Entry> corrupt, List<Entry> read, LogCatalog segments)
            throws IOException {
        var before = knownCorrupt();
        var now =
                segments.segments().stream()
                        .filter(entry ->
                                corrupt.contains(entry)
                                        || (before.contains(entry.key().text())
                                                && !read.contains(entry)))
                        .map(entry -> entry.key().text())
                        .collect(Collectors.toSet());
        if (corruptListFile().isPresent() && !now.equals(before)) {
            options.before().pass();
            DurableFiles.replace(
                    corruptListFile().get(),
                    now.stream()
                            .map(key -> key + "\n")
                            .collect(Collectors.joining())
                            .getBytes(StandardCharsets.US_ASCII));
        }
    }

    /// Applies only to the store of the last backup, because another store may have an intact copy.
    private Optional<Path> corruptListFile() {
        if (local.watermark().backup().isEmpty()) {
            return Optional.empty();
        }
        return local.cursorFile().map(cursorFile -> cursorFile.resolveSibling("corrupt-segments"));
    }

    private void saveCursor(List<Entry> entries, int percent) throws IOException {
        if (local.cursorFile().isPresent()
                && percent < VerificationSampler.ALL_PERCENT
                && !entries.isEmpty()) {
            options.before().pass();
            DurableFiles.directory(local.cursorFile().get().resolveSibling(""));
            DurableFiles.replace(
                    local.cursorFile().get(),
                    (entries.getLast().key().text() + "\n").getBytes(StandardCharsets.US_ASCII));
        }
    }

    /// Drops the failures of backups that retention deleted during the check. Retention always
    /// leaves a newer usable backup, so without one the loss is still reported.
    private List<Verdict> withoutRemoved(List<Verdict> verdicts) throws IOException {
        if (verdicts.stream().allMatch(Verdict::ok)) {
            return verdicts;
        }
        var now = catalog();
        var left = new ArrayList<Verdict>();
        for (var verdict : verdicts) {
            var manifest = verdict.backup().manifest();
            if (verdict.ok() || repository.published(manifest) || !superseded(manifest, now)) {
                left.add(verdict);
            }
        }
        return left;
    }

    private boolean superseded(Manifest manifest, Catalog now) {
        return now.backups().stream()
                .anyMatch(later ->
                        later.lineage().equals(manifest.lineage())
                                && later.manifest().revision() >= manifest.revision()
                                && later.selectable());
    }

    /// Drops the failures of segments that were merged or deleted by retention during the check.
    private Map<Entry, RepositoryProblem> withoutReplaced(Map<Entry, RepositoryProblem> corrupt)
            throws IOException {
        if (corrupt.isEmpty()) {
            return corrupt;
        }
        var now = log.catalog();
        var left = new LinkedHashMap<>(corrupt);
        for (var entry : corrupt.keySet()) {
            if (!log.published(entry) && now.accountsFor(entry)) {
                left.remove(entry);
            }
        }
        return left;
    }

    private Optional<RepositoryProblem> inspect(
            Entry entry, Catalog catalog, LogCatalog segments, RecoveryWindow window)
            throws IOException {
        options.before().pass();
        listener.started("reading " + entry.name(), entry.segment().objectBytes());
        var problem = log.inspect(entry, scratch);
        listener.transferred(entry.segment().objectBytes());
        return problem.map(Problem::text)
                .map(text -> {
                    var left = RecoveryWindow.of(catalog, segments.without(entry));
                    return new RepositoryProblem(
                            entry.key().text(), text, window.lostIn(left, text));
                });
    }

    private List<RepositoryProblem> ofBackups(
            List<Verdict> verdicts, Catalog catalog, LogCatalog segments, RecoveryWindow window) {
        var findings = new ArrayList<RepositoryProblem>();
        for (var verdict : verdicts) {
            verdict.problem()
                    .map(Problem::text)
                    .ifPresent(problem -> {
                        var left = RecoveryWindow.of(catalog.without(verdict.backup()), segments);
                        findings.add(
                                new RepositoryProblem(
                                        verdict.backup().id().toString(),
                                        problem,
                                        window.lostIn(left, problem)));
                    });
            verdict.wrongChanges()
                    .ifPresent(wrong -> findings.add(ofChanges(wrong, catalog, segments, window)));
        }
        return findings;
    }

    private RepositoryProblem ofChanges(
            MissingRange wrong, Catalog catalog, LogCatalog segments, RecoveryWindow window) {
        var entries =
                segments.segments().stream()
                        .filter(entry ->
                                entry.lineage().equals(wrong.lineage())
                                        && entry.first() <= wrong.last()
                                        && entry.last() >= wrong.first())
                        .toList();
        var left = RecoveryWindow.of(catalog, segments.without(entries));
        var problem = String.join("; ", wrong.reasons());
        return new RepositoryProblem(
                CompletenessCheck.place(wrong.lineage()), problem, window.lostIn(left, problem));
    }

    /// Reports undecided forks, and the mismatches that no operator has accepted.
    private List<RepositoryProblem> ofHistory(StoredHistory history, RecoveryWindow window)
            throws IOException {
        var problems = new ArrayList<RepositoryProblem>();
        for (var gap : history.log().openGaps()) {
            var mismatch = HistoryFindings.Mismatch.of(gap);
            if (gap.mismatch()) {
                var revisions =
                        new MissingRange(
                                gap.lineage(), gap.first(), gap.last(), List.of(gap.reason()));
                problems.add(
                        new RepositoryProblem(
                                CompletenessCheck.place(gap.lineage()),
                                mismatch.text(),
                                window.missingFrom(revisions)));
            }
        }
        for (var branch :
                Branches.of(history)
                        .withUnrecorded(new UnrecordedForks(log, () -> scratch))
                        .undecided()) {
            problems.add(
                    new RepositoryProblem(
                            CompletenessCheck.place(branch.lineage()),
                            "the backups have forked, and no branch is chosen; this one ends with "
                                    + branch.description(),
                            List.of()));
        }
        return problems;
    }

    /// Reports untrusted cluster and lineage manifests, verification records and escrow objects.
    private List<RepositoryProblem> ofRecords(StoredHistory history, UnreadObjects.Collector unread)
            throws IOException {
        options.before().pass();
        var untrusted = new ArrayList<>(history.lineages().untrusted());
        untrusted.addAll(repository.untrustedRecords(trusted, unread));
        try {
            repository.untrustedClusterManifest(trusted).ifPresent(untrusted::add);
        } catch (UnreadableException failure) {
            unread.add(failure);
        }
        if (local.state().isPresent()) {
            try {
                repository.escrow().foreign(local.state().get()).ifPresent(untrusted::add);
            } catch (UnreadableException failure) {
                unread.add(failure);
            }
        }
        return untrusted.stream().map(RepositoryProblem::of).toList();
    }

    /// Recommends only a backup that every eligible branch has, so never that of a clone.
    private Optional<BackupId> good(Catalog stored, LogCatalog segments, List<Verdict> verdicts)
            throws IOException {
        return Branches.of(new StoredHistory(stored, segments, repository.lineages(trusted)))
                .commonBackups()
                .stream()
                .filter(Backup::selectable)
                .filter(backup ->
                        verdicts.stream()
                                .filter(at -> !at.ok())
                                .noneMatch(at -> at.backup().equals(backup.assumingComplete())))
                .map(Backup::id)
                .max(Comparator.naturalOrder());
    }
}
