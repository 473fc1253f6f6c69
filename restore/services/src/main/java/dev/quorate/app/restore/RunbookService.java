package dev.quorate.app.restore;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.app.BuildVersion;
import dev.quorate.app.Clusters;
import dev.quorate.app.backup.Repositories;
import dev.quorate.app.backup.StoreChoice;
import dev.quorate.app.kit.KitRecord;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.history.Branch;
import dev.quorate.backup.history.Branches;
import dev.quorate.backup.history.HistoryLedger;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.observe.KnownMembers;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.StateStore;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Generates the disaster recovery runbook of a cluster.
public final class RunbookService {
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);
    private static final String TITLE = "# Disaster recovery runbook";
    private static final String MINORITY_WARNING =
            "**This runbook lists only a minority of the known members, whose data is not the"
                + " cluster's.** Stop etcd on those members, start the others, and generate the"
                + " runbook again. Restore with the steps below only if the other members are lost"
                + " and can never start, or two clusters will serve.";

    private final Clusters clusters;
    private final Repositories repositories;
    private final InstantSource clock;

    public RunbookService(Clusters clusters, Repositories repositories, InstantSource clock) {
        this.clusters = clusters;
        this.repositories = repositories;
        this.clock = clock;
    }

    /// A runbook in Markdown.
    ///
    /// @param storeProblem the error if the backup store was unreachable
    public record Result(List<String> lines, Optional<Problem> storeProblem) {}

    /// Generates the runbook, even if the cluster or the backup store is unreachable.
    ///
    /// @param name null for the only cluster
    /// @param store overrides the backup store of the spec
    /// @param storeArguments the same override as command-line options
    public Result generate(@Nullable String name, StoreChoice store, List<String> storeArguments)
            throws IOException, InterruptedException {
        try (var cluster = clusters.registry().withBackups(clusters.open(name))) {
            var now = clock.instant();
            var members = members(cluster);
            var key = cluster.pki().signer().verifyingKey();
            var backups = backups(cluster, store);
            var facts =
                    new RunbookFacts(
                            cluster.spec().withRecipients(cluster.recipients()),
                            members,
                            switch (cluster) {
                                case ManagedCluster _ -> KnownMembers.NONE;
                                case AdoptedCluster adopted -> adopted.knownMembers();
                            },
                            clusters.managerState().root(),
                            Optional.of(cluster.state().store())
                                    .filter(StateStore::shared)
                                    .map(state -> state.location("")),
                            storeArguments,
                            backups.store().map(RunbookService::prerequisites).orElse(List.of()),
                            key.fingerprint(),
                            hasCurrentKit(cluster),
                            backups,
                            BuildVersion.read(),
                            now);
            var lines = new ArrayList<>(Runbook.lines(facts));
            if (followsMinority(cluster)) {
                lines.addAll(1, List.of("", MINORITY_WARNING));
            }
            return new Result(lines, backups.problem());
        }
    }

    private static List<String> prerequisites(StoreAddress store) {
        List<String> needed = Stores.prerequisites(store);
        if (needed.isEmpty() || Machine.current().container()) {
            return needed;
        }
        return List.of(
                String.join(", ", needed)
                        + " (`daemon install` keeps a copy of the variables in"
                        + " `/etc/quorate/store.env`)");
    }

    private static boolean hasCurrentKit(Cluster cluster) throws IOException {
        Optional<KitRecord> kit = KitRecord.read(cluster.state());
        return kit.isPresent() && kit.get().whyOutdated(cluster).isEmpty();
    }

    private static boolean followsMinority(Cluster cluster) throws IOException {
        return HistoryLedger.findings(cluster.state()).stream()
                .flatMap(findings -> findings.branches().stream())
                .anyMatch(branch -> branch.own() && branch.standing() == Branch.Standing.MINORITY);
    }

    /// Writes the runbook, replacing an earlier one. It has no secrets, so the umask applies.
    public void write(Result runbook, Path path) throws IOException {
        // A mistyped name must not replace a recovery kit or a key.
        if (Files.exists(path) && !isRunbookOrEmpty(path)) {
            throw ErrorCode.FILE_EXISTS.error(
                    path + " already exists, and is not a runbook",
                    Remedy.check("pass another file to --to-file"));
        }
        var file = path.toAbsolutePath();
        var partial = file.resolveSibling(file.getFileName() + ".partial");
        Files.write(partial, runbook.lines());
        DurableFiles.rename(partial, file);
    }

    private static boolean isRunbookOrEmpty(Path file) throws IOException {
        if (!Files.isRegularFile(file)) {
            return false;
        }
        try (var in = Files.newInputStream(file)) {
            String start = new String(in.readNBytes(TITLE.length()), StandardCharsets.ISO_8859_1);
            return start.isEmpty() || start.equals(TITLE);
        }
    }

    private RunbookFacts.Backups backups(Cluster cluster, StoreChoice store) throws IOException {
        try (var scope = repositories.openForReading(cluster.name(), store)) {
            var branches = Branches.of(scope.allBranches());
            var history = scope.ownLineage().map(branches::seenFrom).orElseGet(branches::main);
            var catalog = history.backups();

            return new RunbookFacts.Backups(
                    Optional.of(scope.address()),
                    catalog.backups().stream()
                            .filter(Backup::selectable)
                            .max(
                                    RepositorySummary.newestAt(
                                            clock.instant(),
                                            backup -> backup.manifest().takenAt())),
                    history.window().latest(),
                    catalog.drills().stream().findFirst(),
                    Optional.empty());
        } catch (OperatorException failed) {
            if (failed.failure() != Failure.STORE_UNREACHABLE) {
                throw failed;
            }
            var spec = cluster.spec();
            return new RunbookFacts.Backups(
                    store instanceof StoreChoice.Given(var given)
                            ? Optional.of(given)
                            : spec.backup().store(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.of(new Problem(failed.problem())));
        }
    }

    /// Returns the member names from the cluster, or from the spec if the cluster is unreachable.
    private static List<String> members(Cluster cluster) throws IOException, InterruptedException {
        var names =
                cluster.observe(PROBE_TIMEOUT).members().stream()
                        .map(member -> member.member().name())
                        .filter(name -> !name.isEmpty())
                        .toList();
        return names.isEmpty() && cluster instanceof ManagedCluster managed
                ? Placement.initial(managed.spec()).stream()
                        .map(placement -> placement.member())
                        .toList()
                : names;
    }
}
