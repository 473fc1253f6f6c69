package dev.quorate.app.status.rules;

import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.backup.ControlPlaneBackup;
import dev.quorate.app.backup.CopyService;
import dev.quorate.app.backup.EscrowService;
import dev.quorate.app.kit.RecoveryKits;
import dev.quorate.app.status.model.ClusterFacts;
import dev.quorate.app.status.model.ClusterFacts.DaemonState;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.app.status.model.SecondaryReport;
import dev.quorate.backup.repository.EncryptionGate;
import dev.quorate.backup.repository.FencedStore;
import dev.quorate.backup.status.CleanupRefusal;
import dev.quorate.backup.status.SecondaryStatus;
import dev.quorate.backup.status.StoreInventory;
import dev.quorate.backup.store.StoreProtection;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.directory.FormerStores;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Reports what the last scan, probe or upload has found in the backup stores.
public final class StoreRules {
    static final List<Rule> ALL =
            List.of(
                    Rule.single(StoreRules::unknownSuccessor),
                    Rule.single(StoreRules::unconfirmedSettings),
                    Rule.single(StoreRules::probe),
                    Rule.single(StoreRules::objectsMissing),
                    Rule.single(StoreRules::objectsUnreadable),
                    Rule.single(StoreRules::cleanupRefused),
                    StoreRules::secondary,
                    Rule.single(StoreRules::escrowMissing),
                    Rule.single(StoreRules::escrowOutdated),
                    Rule.single(StoreRules::kitOutdated),
                    StoreRules::formerStoresUnmarked,
                    Rule.single(StoreRules::formerStoresUnknown),
                    Rule.single(StoreRules::encryptionUndecided));

    /// The limit of the alert QuorateClockSkew. The store reports whole seconds.
    private static final Duration CLOCK_SKEW_MAX = Duration.ofSeconds(2);

    /// Longer than a restart of the store.
    private static final Duration OUTAGE_MAX = Duration.ofMinutes(2);

    private StoreRules() {}

    static Optional<Condition> unknownSuccessor(ClusterFacts facts) {
        boolean adopted =
                switch (facts.spec()) {
                    case AdoptedSpec _ -> true;
                    case ManagedSpec _ -> false;
                };
        return facts.manager()
                .unknownSuccessor()
                .map(object -> FencedStore.unknownSuccessor(facts.name(), adopted, object))
                .map(error ->
                        Condition.of(Reason.UNKNOWN_SUCCESSOR, error.problem())
                                .withRemedy(error.remedy()));
    }

    static Optional<Condition> unconfirmedSettings(ClusterFacts facts) {
        return facts.manager()
                .settings()
                .unconfirmed()
                .map(found ->
                        Condition.of(Reason.SETTINGS_UNCONFIRMED, found.problem())
                                .withRemedy(found.remedy()));
    }

    static Optional<Condition> probe(ClusterFacts facts) {
        Optional<Condition> found = facts.store().probe();
        if (found.isEmpty() || found.get().reason() != Reason.STORE_UNREACHABLE) {
            return found;
        }
        // The archive of an idle cluster is never behind, but no restore would work.
        Instant since = found.get().since().orElse(facts.now());
        if (facts.now().isAfter(since.plus(OUTAGE_MAX))) {
            return Optional.of(found.get().withSeverity(Condition.Severity.DEGRADED));
        }
        return found;
    }

    /// Returns the condition for a failed probe of the backup store.
    public static Condition unreachable(String cluster, String problem, Optional<Remedy> remedy) {
        return Condition.of(Reason.STORE_UNREACHABLE, "cannot use the backup store: " + problem)
                .withRemedy(
                        remedy.orElse(
                                Subcommand.BACKUP_LIST
                                        .on(cluster)
                                        .comment("checks the store again")));
    }

    /// Returns the condition for a clock that differs from the store's.
    ///
    /// @param ahead how far the daemon's clock is ahead; negative if it is behind
    public static Optional<Condition> clockSkew(Duration ahead) {
        if (ahead.abs().compareTo(CLOCK_SKEW_MAX) <= 0) {
            return Optional.empty();
        }
        var message =
                "the daemon's clock is %s %s the backup store's, so a restore to a time may select the wrong revision"
                        .formatted(
                                Text.age(ahead.abs()), ahead.isNegative() ? "behind" : "ahead of");
        return Optional.of(
                Condition.of(Reason.CLOCK_SKEW, message)
                        .withRemedy(
                                Remedy.shell("timedatectl")
                                        .comment(
                                                "on the daemon's machine: shows whether the clock"
                                                        + " is synchronized")));
    }

    static Optional<Condition> objectsMissing(ClusterFacts facts) {
        return facts.store().inventory().flatMap(last -> objectsMissing(facts, last));
    }

    private static Optional<Condition> objectsMissing(ClusterFacts facts, StoreInventory last) {
        Optional<String> loss = last.loss();
        if (loss.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                Condition.of(
                                Reason.BACKUPS_MISSING,
                                "backups were deleted or overwritten outside Quorate after %s, including %s"
                                        .formatted(Text.time(last.intactAt()), loss.get()))
                        .withRemedy(remedy(facts.spec(), last)));
    }

    private static Remedy remedy(ClusterSpec spec, StoreInventory last) {
        var cluster = spec.name();
        var refill =
                spec.backup()
                        .secondary()
                        .flatMap(from ->
                                spec.backup()
                                        .store()
                                        .map(to ->
                                                CopyService.command(cluster, from, to)
                                                        .comment(
                                                                "refills it from the secondary"
                                                                        + " store")));
        boolean hasVersions =
                !last.protection().equals(StoreProtection.NONE)
                        && spec.backup().store().filter(StoreAddress::canReadVersions).isPresent();
        var past =
                !hasVersions
                        ? Remedy.NONE
                        : Subcommand.BACKUP_STATUS
                                .on(cluster)
                                .with(
                                        "--store-time",
                                        last.intactAt().truncatedTo(ChronoUnit.MILLIS))
                                .comment(
                                        "the bucket before the loss; see docs/guide/ransomware.md");
        return past.then(refill.orElse(Remedy.NONE))
                .then(Subcommand.BACKUP_NOW.on(cluster))
                .then(
                        Subcommand.BACKUP_ACCEPT_LOSS
                                .on(cluster)
                                .comment("only if the objects are no longer needed"));
    }

    static Optional<Condition> objectsUnreadable(ClusterFacts facts) {
        return facts.store()
                .inventory()
                .flatMap(StoreInventory::unread)
                .map(unread ->
                        Condition.of(
                                        Reason.OBJECTS_UNREADABLE,
                                        "restores may fail: " + unread.problem())
                                .withRemedy(
                                        Subcommand.BACKUP_NOW
                                                .on(facts.name())
                                                .comment("makes the latest point restorable")
                                                .then(unread.remedy())));
    }

    static Optional<Condition> cleanupRefused(ClusterFacts facts) {
        var backup = facts.spec().backup();
        if (backup.archive().isEmpty()) {
            return Optional.empty();
        }
        var problems = new ArrayList<String>();
        for (StoreAddress store :
                Stream.concat(backup.store().stream(), backup.secondary().stream()).toList()) {
            for (CleanupRefusal refusal : facts.store().cleanups()) {
                if (refusal.store().equals(store.id())) {
                    problems.add(
                            "redundant segments accumulate in %s: %s"
                                    .formatted(store, refusal.problem()));
                }
            }
        }
        if (problems.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                Condition.of(Reason.CLEANUP_REFUSED, String.join("; ", problems))
                        .withRemedy(
                                Remedy.check(
                                        "allow deletions in the store; see"
                                                + " docs/reference/conditions.md#cleanuprefused")));
    }

    static List<Condition> secondary(ClusterFacts facts) {
        if (facts.backups().secondary().isEmpty()) {
            return List.of();
        }
        SecondaryReport report = facts.backups().secondary().get();
        String copy = report.problems().copy();
        if (copy.isEmpty()
                && facts.backups().daemonRunning()
                && report.lagSeconds().compareTo(SecondaryStatus.LAG_MAX) > 0) {
            copy =
                    report.currentAsOf().isPresent()
                            ? "more than %s behind".formatted(Text.age(SecondaryStatus.LAG_MAX))
                            : "the first copy is not complete";
        }
        StoreAddress store = facts.spec().backup().secondary().orElseThrow();

        return Stream.of(
                        secondaryTask("copy", copy, Subcommand.BACKUP_COPY.on(facts.name())),
                        secondaryTask(
                                "retention",
                                report.problems().retention(),
                                Subcommand.BACKUP_PRUNE
                                        .on(facts.name())
                                        .withAll(store.arguments())
                                        .with("--dry-run")),
                        secondaryTask(
                                "drill",
                                report.problems().drill(),
                                Subcommand.DR_DRILL.on(facts.name()).withAll(store.arguments())))
                .flatMap(Optional::stream)
                .toList();
    }

    private static Optional<Condition> secondaryTask(String task, String problem, Remedy remedy) {
        if (problem.isEmpty()) {
            return Optional.empty();
        }
        String message = "secondary store, %s: %s".formatted(task, problem);
        return Optional.of(
                Condition.of(Reason.SECONDARY_FAILING, task, message).withRemedy(remedy));
    }

    static Optional<Condition> escrowMissing(ClusterFacts facts) {
        if (facts.manager().settings().onlyRestores()) {
            return Optional.empty();
        }
        if (EscrowService.missing(facts.spec())) {
            return Optional.of(
                    Condition.of(
                                    Reason.ESCROW_MISSING,
                                    "there is no escrow: the CAs are lost if Quorate's state is"
                                            + " lost")
                            .withRemedy(RecoveryKits.issue(facts.spec())));
        }
        return ControlPlaneBackup.unprotected(facts.spec())
                .map(message ->
                        Condition.of(Reason.ESCROW_MISSING, message.text())
                                .withRemedy(ControlPlaneBackup.enable(facts.spec())));
    }

    static Optional<Condition> escrowOutdated(ClusterFacts facts) {
        ClusterFacts.SettingsFacts settings = facts.manager().settings();
        // Only a manager with confirmed settings uploads the escrow.
        if (escrowMissing(facts).isPresent()
                || settings.onlyRestores()
                || settings.unconfirmed().isPresent()) {
            return Optional.empty();
        }
        ClusterFacts.EscrowFacts escrow = facts.store().escrow();
        String message;
        if (escrow.failure().isPresent()) {
            message = "the escrow is outdated: " + escrow.failure().get();
        } else if (escrow.nodesUnread()) {
            message =
                    "the escrow may be outdated: this manager has not read the control plane files"
                            + " yet";
        } else if (escrow.changed() && facts.manager().operation().isEmpty()) {
            // An operation uploads the escrow when it ends.
            message = "the escrow is outdated";
        } else {
            return Optional.empty();
        }
        return Optional.of(
                Condition.of(Reason.ESCROW_OUTDATED, message)
                        .withRemedy(
                                Subcommand.BACKUP_NOW
                                        .on(facts.name())
                                        .comment("also uploads the escrow")));
    }

    static Optional<Condition> encryptionUndecided(ClusterFacts facts) {
        List<StoreAddress> undecided = facts.spec().backup().storesWithoutEncryptionChoice();
        ClusterFacts.SettingsFacts settings = facts.manager().settings();
        // Recipients that the spec has dropped without confirmation have their own condition.
        if (undecided.isEmpty() || settings.onlyRestores() || !settings.recipients().isEmpty()) {
            return Optional.empty();
        }
        String message =
                "the spec does not say whether to encrypt the backups in %s, which contain every secret in etcd; an existing repository continues unencrypted, and a new one gets no backups"
                        .formatted(undecided.getFirst());
        return Optional.of(
                Condition.of(Reason.ENCRYPTION_UNDECIDED, message)
                        .withRemedy(EncryptionGate.choose(facts.spec())));
    }

    static Optional<Condition> kitOutdated(ClusterFacts facts) {
        if (facts.store().outdatedKit().isEmpty()) {
            return Optional.empty();
        }
        ClusterFacts.OutdatedKit kit = facts.store().outdatedKit().get();
        return Optional.of(
                Condition.of(Reason.KIT_OUTDATED, "the recovery kit is outdated: " + kit.reason())
                        .withRemedy(kit.remedy()));
    }

    /// A current kit does not end this, because its earlier copies remain.
    static List<Condition> formerStoresUnmarked(ClusterFacts facts) {
        // In an ordinary move, the command or the daemon makes the first attempt within seconds.
        boolean attemptFollows =
                facts.manager().operation().isPresent()
                        || facts.manager().daemonState() == DaemonState.RUNNING;
        var conditions = new ArrayList<Condition>();
        for (FormerStores.Entry former : facts.store().former().unmarked()) {
            if (former.failure().isEmpty() && attemptFollows) {
                continue;
            }
            String store = former.address().id();
            String untried =
                    "the former store %s does not say that the backups have moved, so an earlier recovery kit may restore old data"
                            .formatted(store);
            String message = former.failure().map(Problem::text).orElse(untried);
            conditions.add(
                    Condition.of(Reason.FORMER_STORE_UNMARKED, store, message)
                            .withRemedy(former.remedy(facts.name())));
        }
        return conditions;
    }

    static Optional<Condition> formerStoresUnknown(ClusterFacts facts) {
        if (facts.store().former().corruptRecord().isEmpty()) {
            return Optional.empty();
        }
        String record = facts.store().former().corruptRecord().get();
        String message =
                "cannot tell whether the former stores are marked: %s is corrupt".formatted(record);
        return Optional.of(
                Condition.of(Reason.FORMER_STORE_UNMARKED, message)
                        .withRemedy(
                                Subcommand.BACKUP_COPY
                                        .on(facts.name())
                                        .with("--mark-moved", "--store", "ADDRESS")
                                        .comment("for each former store")
                                        .then(Remedy.check("delete " + record))));
    }
}
