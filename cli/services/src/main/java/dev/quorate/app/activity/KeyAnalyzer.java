package dev.quorate.app.activity;

import dev.quorate.NeededKey;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.Errors;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.activity.KeyUsage.Notice;
import dev.quorate.app.activity.KeyUsage.Size;
import dev.quorate.app.backup.BackupContents;
import dev.quorate.app.backup.BackupInfo;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.BackupService;
import dev.quorate.app.backup.Repositories;
import dev.quorate.app.backup.StoreChoice;
import dev.quorate.app.status.LiveStatus;
import dev.quorate.app.status.model.BackupStatus;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.status.RepositorySummary.Newest;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/// Reports the key usage of one cluster. A snapshot is downloaded only after a request has asked
/// for its sizes, so an unused dashboard causes no traffic to the store.
final class KeyAnalyzer {
    private static final int LARGEST_KEYS = 10;
    private static final Duration RETRY_DELAY = Duration.ofMinutes(1);

    /// Another attempt only helps if other requests have used up the budget.
    private static final Duration BUDGET_RETRY_DELAY = Duration.ofMinutes(15);

    /// The daemon keeps the analysis of each cluster, and a key can have more than a megabyte.
    private static final int NAME_LENGTH_MAX = 4096;

    private final Repositories repositories;
    private final Function<BackupScope, BackupService> backupServices;
    private final InstantSource clock;
    private final AgeIdentities identities;
    private final RequestBudget budget;

    private Optional<Analysis> analysis = Optional.empty();
    private Optional<Notice> failure = Optional.empty();
    private String attempted = "";
    private Instant retryAt = Instant.MAX;
    private boolean running;

    private record Analysis(KeyUsage.Snapshot snapshot, Map<String, Size> sizes) {}

    KeyAnalyzer(
            Repositories repositories,
            Function<BackupScope, BackupService> backupServices,
            InstantSource clock,
            AgeIdentities identities,
            RequestBudget budget) {
        this.repositories = repositories;
        this.backupServices = backupServices;
        this.clock = clock;
        this.identities = identities;
        this.budget = budget;
    }

    synchronized KeyUsage usage(
            StoredClusterState state, BackupStatus recovery, LiveStatus.Entry live)
            throws IOException {
        var name = state.name();
        var newest = recovery.newest();
        if (!running
                && newest.filter(last ->
                                !last.id().equals(attempted) || recovery.now().isAfter(retryAt))
                        .isPresent()) {
            NeededKey key = NeededKey.ofOperator(state.hasRecoveryKit());
            running = true;
            attempted = newest.get().id();
            retryAt = Instant.MAX;
            Thread.ofVirtual().name("keys-" + name).start(() -> analyze(name, newest.get(), key));
        }
        var notices = new ArrayList<Notice>();
        failure.ifPresent(notices::add);
        if (newest.isEmpty()) {
            notices.add(
                    new Notice(
                            "The sizes of keys are unknown, because there is no snapshot yet.",
                            Optional.of(Subcommand.BACKUP_NOW.on(name))));
        }
        var writes = PrefixWrites.current(state, recovery.now());
        if (writes.isEmpty()) {
            notices.add(
                    new Notice(
                            recovery.spec().backup().archive().isEmpty()
                                    ? "Write rates are unknown, because they come from the archiver"
                                            + " and the spec disables archiving."
                                    : "Write rates are unknown, because the archiver has not"
                                            + " watched the cluster in the last hour.",
                            Optional.of(Subcommand.BACKUP_STATUS.on(name))));
        }
        return new KeyUsage(
                KeyUsage.Database.of(live),
                analysis.map(Analysis::snapshot),
                running,
                writes.map(PrefixWrites::at),
                KeyUsage.join(analysis.map(Analysis::sizes), writes),
                notices);
    }

    /// @param key the operator's, in case the daemon cannot read the backup
    private void analyze(String name, Newest newest, NeededKey key) {
        Remedy show = Subcommand.BACKUP_SHOW.on(name).with(newest.id());
        try {
            finish(
                    budget.run(this, RequestBudget.Kind.SNAPSHOT, () -> read(name, newest)),
                    Instant.MAX,
                    new Notice(
                            "The names and sizes of keys cannot be shown, because the backups are"
                                    + " encrypted and the daemon has no identity for them.",
                            Optional.of(show.withAll(key.option()))));
        } catch (RequestBudget.ExceededException exceeded) {
            fail(newest, exceeded.error(show), BUDGET_RETRY_DELAY, show);
        } catch (IOException | InterruptedException | RuntimeException | Error e) {
            fail(newest, Errors.toOperatorException(e), RETRY_DELAY, show);
        }
    }

    private Optional<Analysis> read(String name, Newest newest)
            throws IOException, InterruptedException {
        try (var scope =
                repositories
                        .openForReading(name, StoreChoice.CONFIGURED)
                        .withIdentities(identities)) {
            var backups = backupServices.apply(scope);
            BackupInfo backup = backups.find(newest.id());
            return backups.contents(backup, 0, LARGEST_KEYS, ProgressListener.NONE)
                    .map(contents -> summarize(newest, backup.contents().rawBytes(), contents));
        }
    }

    private void fail(Newest newest, OperatorException cause, Duration retryDelay, Remedy show) {
        finish(
                Optional.empty(),
                clock.instant().plus(retryDelay),
                new Notice(
                        "Cannot analyze snapshot %s: %s.".formatted(newest.id(), cause.problem()),
                        Optional.of(show)));
    }

    /// Keeps the previous sizes if there are no new ones.
    private synchronized void finish(Optional<Analysis> result, Instant retry, Notice otherwise) {
        analysis = result.or(() -> analysis);
        failure = result.isPresent() ? Optional.empty() : Optional.of(otherwise);
        retryAt = retry;
        running = false;
    }

    private static Analysis summarize(Newest newest, long fileBytes, BackupContents contents) {
        var sizes = new HashMap<String, Size>();
        contents.prefixes().stream()
                .sorted(Comparator.comparingLong(BackupContents.Prefix::entryBytes).reversed())
                .forEachOrdered(group ->
                        sizes.merge(
                                sizes.size() < KeyUsage.PREFIXES_MAX
                                        ? Text.shortened(group.prefix(), NAME_LENGTH_MAX)
                                        : "",
                                new Size(
                                        group.keys(),
                                        group.bytes(),
                                        group.entryBytes() - group.bytes()),
                                (one, other) ->
                                        new Size(
                                                one.keys() + other.keys(),
                                                one.bytes() + other.bytes(),
                                                one.historyBytes() + other.historyBytes())));
        var total =
                new Size(
                        contents.keys(),
                        contents.bytes(),
                        contents.entryBytes() - contents.bytes());
        return new Analysis(
                new KeyUsage.Snapshot(
                        newest.id(),
                        newest.takenAt(),
                        newest.revision(),
                        fileBytes,
                        total,
                        fileBytes - contents.entryBytes(),
                        contents.largest().stream().map(KeyAnalyzer::shortened).toList()),
                sizes);
    }

    private static BackupContents.LargeKey shortened(BackupContents.LargeKey large) {
        if (large.key().length() <= NAME_LENGTH_MAX) {
            return large;
        }
        return new BackupContents.LargeKey(
                Text.shortened(large.key(), NAME_LENGTH_MAX),
                "",
                large.bytes(),
                large.revision(),
                large.version(),
                large.lease());
    }
}
