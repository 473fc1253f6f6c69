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

/// Looks at all that is stored of a cluster, or at a share of it, each time another one: backups,
/// segments of the log, and whether anything is missing that this manager knows of.
public final class RepositoryCheck {
    private final BackupRepository backups;
    private final ChangeLog log;
    private final VerifyingKey trusted;
    private final VerifyOptions looker;
    private final BackupVerifier verifier;
    private final Known known;
    private final ScratchDirectory scratch;
    private final TransferListener listener;

    /// What this manager knows without the store.
    ///
    /// @param highest what must be in the store; see [HighWatermark]
    /// @param turn a file of this manager's own that says which segments had their turn; empty for
    ///   one who begins anew each time
    /// @param home of a manager whose last backup went into this store; empty for others
    /// @param chains the key of the encrypted chain of a lineage, [ChainKey#NONE] for one who does
    ///   not continue it
    /// @param lateBase the snapshot that its archive has begun ahead of, until that is stored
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

        /// For one who keeps the turn among the records of the cluster, where it may write there.
        public static Known of(FileClusterState home, HighWatermark highest) throws IOException {
            // The escrow that was stored last went with the last backup, wherever that is.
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

    /// Looks at as much of what is stored as a share of its bytes: what was not looked at for
    /// longest comes first.
    ///
    /// @param percent 1 to 100
    /// @param level what backups are looked at for, see [BackupVerifier#verify]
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

    /// Looks at one backup alone.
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

    /// What others put there says of its size and age what they like. Nothing of it is read, so it
    /// is told each time and takes nobody's turn.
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

    /// What was found damaged is looked at each time until it is whole or gone: its turn comes
    /// again only days later, and the restore window still promises what it holds.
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

    /// What somebody else has found meanwhile stays.
    ///
    /// @param read all that was looked at now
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

    /// Only of the store that the last backup went into: another one may hold a sound copy.
    private Optional<Path> damagedFile() {
        return known.turn()
                .filter(_ -> known.highest().backup().isPresent())
                .map(turn -> turn.resolveSibling("damaged-segments"));
    }

    private void rememberTurn(List<Entry> entries, int percent) throws IOException {
        if (known.turn().isPresent() && percent < VerificationSampler.WHOLE && !entries.isEmpty()) {
            looker.before().pass();
            DurableFiles.replace(
                    known.turn().get(),
                    (entries.getLast().key().text() + "\n").getBytes(StandardCharsets.US_ASCII));
        }
    }

    /// Backups are removed by the rules of retention while others are read. A good one that came
    /// after them stays then; without any, their loss is to be told.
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

    /// Segments are merged, and removed by the rules of retention, while others are read.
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

    /// Cards, proofs and an escrow that whoever may write to the store has put there.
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
