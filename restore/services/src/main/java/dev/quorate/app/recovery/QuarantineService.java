package dev.quorate.app.recovery;

import dev.quorate.ErrorCode;
import dev.quorate.ErrorText;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.Caller;
import dev.quorate.backup.status.ReturnedCopies;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.host.QuarantineName;
import dev.quorate.manager.host.QuarantinedData;
import dev.quorate.manager.host.ssh.SshException;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.manager.state.LockManager.Role;

import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Lists and deletes quarantined member data.
public final class QuarantineService {

    /// Missing data is usually noticed within this time.
    private static final Duration RECENT = Duration.ofDays(1);

    private final InstantSource clock;

    public QuarantineService(InstantSource clock) {
        this.clock = clock;
    }

    /// One quarantined data directory.
    public record Item(
            String host, String name, String reason, long bytes, Instant at, String path) {}

    /// A proposed deletion of one quarantined data directory.
    public record PurgePlan(ManagedCluster cluster, HostSpec host, String name) {}

    /// Returns the quarantined data on all hosts of a cluster.
    ///
    /// @param warnings receives a message for each server that cannot be read
    public List<Item> list(ManagedCluster cluster, List<String> warnings) throws IOException {
        var items = new ArrayList<Item>();
        for (var host : cluster.spec().hosts()) {
            for (var data : list(cluster, host, warnings)) {
                items.add(
                        new Item(
                                host.name(),
                                data.name(),
                                data.reason(),
                                data.bytes(),
                                data.when(),
                                data.path().toString()));
            }
        }
        return items;
    }

    private static List<QuarantinedData> list(
            ManagedCluster cluster, HostSpec host, List<String> warnings) throws IOException {
        try {
            return cluster.hosts().listQuarantined(host);
        } catch (ConnectException | SshException failed) {
            warnings.add("host %s is not listed: %s".formatted(host.name(), failed.getMessage()));
            return List.of();
        }
    }

    /// Plans a deletion. The name is checked when the plan is applied.
    public PurgePlan planPurge(ManagedCluster cluster, String host, String name)
            throws IOException {
        var found =
                cluster.spec()
                        .host(host)
                        .orElseThrow(() ->
                                ErrorCode.NOT_FOUND.error(
                                        "cluster \"%s\" has no host \"%s\""
                                                .formatted(cluster.name(), host),
                                        Subcommand.MEMBER_QUARANTINE_LIST.on(cluster.name())));
        requireDecided(cluster, host, name);
        return new PurgePlan(cluster, found, name);
    }

    /// Refuses data that may have writes of a split brain, until the operator has decided about
    /// them.
    private static void requireDecided(ManagedCluster cluster, String host, String name)
            throws IOException {
        ReturnedCopies known = ReturnedCopies.read(cluster.state());
        String copy = ReturnedCopies.name(host, name);
        for (ReturnedCopies.Saved saved : known.undecided()) {
            if (saved.writes().copies().contains(copy)) {
                throw ErrorCode.SPLIT_BRAIN_UNDECIDED.error(
                        "cannot purge %s on %s: it has the writes of a split brain, %s"
                                .formatted(name, host, saved.writes().describe()),
                        "Nothing was deleted.",
                        saved.remedy(cluster.name()));
            }
        }
        boolean returned =
                cluster.record().inPlace().isPresent()
                        && QuarantineName.parse(name)
                                .filter(parsed -> QuarantineName.isReturned(parsed.reason()))
                                .isPresent();
        if (known.isPending(copy) || (returned && !known.isExamined(copy))) {
            throw ErrorCode.SPLIT_BRAIN_UNDECIDED.error(
                    "cannot purge %s on %s: it may have the only copy of the writes of a split brain"
                            .formatted(name, host),
                    "Nothing was deleted.",
                    ReturnedCopies.examine(cluster.name())
                            .or(
                                    Subcommand.BACKUP_ACCEPT_LOSS
                                            .on(cluster.name())
                                            .comment("give up data that cannot be read")));
        }
    }

    /// Returns whether the data was quarantined less than a day ago.
    public boolean isRecent(PurgePlan plan) throws IOException {
        var cutoff = clock.instant().minus(RECENT);
        return plan.cluster().hosts().listQuarantined(plan.host()).stream()
                .anyMatch(data -> data.name().equals(plan.name()) && data.when().isAfter(cutoff));
    }

    /// Checks the name for a dry run.
    public void requireExists(PurgePlan plan) throws IOException {
        if (plan.cluster().hosts().listQuarantined(plan.host()).stream()
                .noneMatch(data -> data.name().equals(plan.name()))) {
            throw ErrorCode.NOT_FOUND.error(
                    "host %s has no quarantined data \"%s\""
                            .formatted(plan.host().name(), plan.name()),
                    Subcommand.MEMBER_QUARANTINE_LIST.on(plan.cluster().name()));
        }
    }

    /// Deletes the data permanently.
    public void apply(PurgePlan plan, Duration lockTimeout, Caller caller) throws IOException {
        try (var lock = lock(plan, lockTimeout, caller)) {
            lock.check();
            plan.cluster().hosts().purgeQuarantined(plan.host(), plan.name());
        }
    }

    /// Acquires the operation lock. It is required even on a full disk, because a concurrent
    /// quarantine step could resume with the directory that is being deleted.
    private static HeldLock lock(PurgePlan plan, Duration timeout, Caller caller)
            throws IOException {
        var cluster = plan.cluster();
        var command =
                "member quarantine purge %s %s -c %s"
                        .formatted(plan.host().name(), plan.name(), cluster.name());
        try {
            return cluster.lock(Role.OPERATION, command, caller.user(), timeout);
        } catch (IOException failure) {
            throw diskFull(failure, cluster.state().directory()).orElseThrow(() -> failure);
        }
    }

    /// Explains a lock file that could not be written for lack of space. Returns empty for other
    /// failures.
    static Optional<OperatorException> diskFull(IOException failure, Path directory) {
        return Optional.of(failure)
                .filter(ErrorText::isDiskFull)
                .map(IOException::getMessage)
                .map(message ->
                        ErrorCode.IO_ERROR.error(
                                "cannot write the lock file in %s: %s"
                                        .formatted(directory, message),
                                "Nothing was deleted.",
                                Remedy.check(
                                                "free a few kilobytes on that disk, for example"
                                                        + " with `journalctl --vacuum-size=50M`")
                                        .then(Remedy.RETRY),
                                failure));
    }
}
