package dev.quorate.app.status.rules;

import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.status.model.ClusterFacts;
import dev.quorate.app.status.model.ClusterFacts.DaemonState;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.app.status.model.DaemonRecipients;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.backup.schedule.Schedule;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.claim.model.ClaimConflict;
import dev.quorate.manager.claim.model.SettingsVersion;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/// Reports that Quorate itself does not do its work.
public final class AutomationRules {
    static final List<Rule> ALL =
            List.of(
                    Rule.single(AutomationRules::starved),
                    Rule.single(AutomationRules::noDaemon),
                    Rule.single(AutomationRules::onlyRestores),
                    Rule.single(AutomationRules::state),
                    AutomationRules::failingJobs,
                    Rule.single(AutomationRules::notificationRejected),
                    Rule.single(AutomationRules::paused),
                    AutomationRules::maintenance);

    private AutomationRules() {}

    static Condition notCurrentManager(ClaimConflict conflict) {
        String backups =
                conflict.stopsBackups()
                        ? "takes no backups, because its recipients are outdated"
                        : "only adds backups";
        return Condition.of(
                        conflict.replaced() ? Reason.MANAGER_REPLACED : Reason.STATE_OUTDATED,
                        "%s; this manager repairs nothing, and %s"
                                .formatted(
                                        conflict.problem(),
                                        conflict.lacks(SettingsVersion::cas)
                                                ? "may be unable to connect, because its CAs are"
                                                        + " outdated"
                                                : backups))
                .withRemedy(conflict.remedy());
    }

    static Optional<Condition> notificationRejected(ClusterFacts facts) {
        List<String> problems = facts.manager().rejectedNotifications();
        if (problems.isEmpty() || facts.manager().daemonState() != DaemonState.RUNNING) {
            return Optional.empty();
        }
        return Optional.of(
                Condition.of(
                                Reason.NOTIFICATION_REJECTED,
                                "notifications are rejected by " + String.join("; ", problems))
                        .withRemedy(
                                Subcommand.DAEMON_NOTIFY_TEST
                                        .run()
                                        .comment("after you have corrected the receiver")));
    }

    static Optional<Condition> starved(ClusterFacts facts) {
        if (Availability.of(facts) != Availability.UNOBSERVED) {
            return Optional.empty();
        }
        return Optional.of(
                Condition.of(
                                Reason.MANAGER_STARVED,
                                "Quorate gets too little processor time on this machine to check"
                                        + " the cluster; its probes timed out")
                        .withRemedy(
                                Remedy.shell("top -b -n 1")
                                        .comment(
                                                "shows what uses the processors; also check"
                                                        + " Quorate's CPU limit")
                                        .then(Subcommand.CLUSTER_STATUS.on(facts.name()))));
    }

    /// Reports that no daemon monitors the cluster. Once a daemon has stopped, nothing stores new
    /// writes, or notices a rollback or a deleted backup. Without an archive, cron may take the
    /// snapshots instead.
    static Optional<Condition> noDaemon(ClusterFacts facts) {
        String missing =
                facts.spec().repairsAutomatically()
                        ? "no automatic repair, scheduled backups or archiving"
                        : "no scheduled backups or archiving";
        boolean archives = facts.spec().backup().archive().isPresent();
        DaemonState state = facts.manager().daemonState();
        if (state == DaemonState.RUNNING || facts.manager().settings().onlyRestores()) {
            return Optional.empty();
        }
        if (state == DaemonState.UNRESPONSIVE) {
            long pid = facts.manager().daemon().orElseThrow().pid();
            return Optional.of(
                    Condition.of(
                                    Reason.DAEMON_NOT_RUNNING,
                                    "the daemon (pid %d) is not responding: %s"
                                            .formatted(pid, missing))
                            .withRemedy(
                                    Remedy.shell("ps -o stat,pcpu,wchan -p " + pid)
                                            .comment(
                                                    "shows whether it is stopped, blocked or short"
                                                            + " of processor time")));
        }
        if (state == DaemonState.NEVER_STARTED && hasRunFromCron(facts)) {
            var lacking = new ArrayList<String>();
            if (facts.spec().repairsAutomatically()) {
                lacking.add("automatic repair");
            }
            if (archives) {
                lacking.add("archiving");
            }
            if (lacking.isEmpty()) {
                return Optional.empty();
            }
            missing = "no " + String.join(" or ", lacking);
        }
        Reason reason =
                state == DaemonState.STOPPED && archives
                        ? Reason.DAEMON_STOPPED
                        : Reason.DAEMON_NOT_RUNNING;
        return Optional.of(
                Condition.of(reason, "the daemon is not running: " + missing)
                        .withRemedy(Remedy.startDaemon()));
    }

    /// Another rule reports the snapshots that cron has missed since.
    private static boolean hasRunFromCron(ClusterFacts facts) {
        return facts.backups().schedules().stream()
                .anyMatch(each ->
                        each.kind() == JobType.SNAPSHOT && each.status().lastSuccess().isPresent());
    }

    static Optional<Condition> onlyRestores(ClusterFacts facts) {
        if (!facts.manager().settings().onlyRestores()) {
            return Optional.empty();
        }
        if (facts.manager().daemonState() != DaemonState.RUNNING) {
            return Optional.of(
                    Condition.of(
                            Reason.RESTORE_ONLY,
                            "this machine only restores the cluster; the status on its manager"
                                    + " shows whether backups work"));
        }

        // The operator may take this daemon for the manager.
        OperatorException refusal = SettingsGate.notManager(facts.name());
        return Optional.of(
                Condition.of(Reason.RESTORE_ONLY, refusal.problem())
                        .withSeverity(Condition.Severity.WARNING)
                        .withRemedy(refusal.remedy()));
    }

    static Optional<Condition> state(ClusterFacts facts) {
        return facts.manager()
                .stateProblem()
                .map(Problem::text)
                .map(AutomationRules::stateUnavailable);
    }

    /// Returns the condition for an outage of a shared state.
    public static Condition stateUnavailable(String problem) {
        return Condition.of(
                        Reason.STATE_UNAVAILABLE,
                        "the state is unavailable, so repairs and scheduled jobs are suspended: "
                                + problem)
                .withRemedy(Subcommand.DAEMON_STATUS.run().comment("checks the state again"));
    }

    /// Returns the condition of a cluster that the daemon no longer probes.
    public static Condition notMonitored(String cluster, String cause) {
        return Condition.of(Reason.NOT_MONITORED, "the cluster is not monitored: " + cause)
                .withRemedy(Subcommand.CLUSTER_STATUS.on(cluster));
    }

    static List<Condition> failingJobs(ClusterFacts facts) {
        var conditions = new ArrayList<Condition>();
        for (Schedule schedule : facts.backups().schedules()) {
            String job = schedule.kind().text();
            Optional<Condition> certain = drillWithoutIdentity(facts, schedule);
            if (certain.isPresent()) {
                conditions.add(certain.get());
                continue;
            }
            schedule.status()
                    .problem()
                    // That cause has ended, although the next drill may be a week away.
                    .filter(problem -> !problem.text().contains(DaemonRecipients.NO_IDENTITY))
                    .map(problem ->
                            Condition.of(
                                            Reason.JOB_FAILING,
                                            job,
                                            "scheduled %s: %s".formatted(job, problem.text()))
                                    .withSince(problem.at())
                                    .withRemedy(problem.remedy()))
                    .ifPresent(conditions::add);
        }
        return conditions;
    }

    /// Reports that the next drill is certain to fail.
    private static Optional<Condition> drillWithoutIdentity(ClusterFacts facts, Schedule schedule) {
        if (schedule.kind() != JobType.DRILL
                || schedule.pauseState().pause().isPresent()
                || facts.manager().daemonState() != DaemonState.RUNNING) {
            return Optional.empty();
        }
        ClusterFacts.SettingsFacts settings = facts.manager().settings();
        return settings.daemon()
                .filter(daemon -> !daemon.canRead(settings.recipients()))
                .map(daemon ->
                        Condition.of(
                                        Reason.JOB_FAILING,
                                        JobType.DRILL.text(),
                                        "scheduled drills cannot run: "
                                                + DaemonRecipients.NO_IDENTITY)
                                .withRemedy(daemon.remedy(facts.name(), settings.hasKit())));
    }

    static Optional<Condition> paused(ClusterFacts facts) {
        return facts.manager()
                .suspensions()
                .pause()
                .map(pause ->
                        Condition.of(
                                        Reason.REPAIR_PAUSED,
                                        "automatic repair was paused by %s at %s: %s"
                                                .formatted(
                                                        pause.user(),
                                                        Text.time(pause.since()),
                                                        pause.reason()))
                                .withSince(pause.since())
                                .withRemedy(Subcommand.CLUSTER_RESUME.on(facts.name())));
    }

    static List<Condition> maintenance(ClusterFacts facts) {
        var conditions = new ArrayList<Condition>();
        for (var window : new TreeMap<>(facts.manager().suspensions().maintenance()).values()) {
            if (window.activeAt(facts.now())) {
                String message =
                        "%s is in maintenance until %s (set by %s)"
                                .formatted(
                                        window.member(), Text.time(window.until()), window.user());
                conditions.add(
                        Condition.of(Reason.MEMBER_IN_MAINTENANCE, window.member(), message)
                                .withSince(window.since()));
            }
        }
        return conditions;
    }
}
