package dev.quorate.app.status.model;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/// The status of automatic repair for one cluster.
///
/// @param daemonPid empty if no daemon is running
/// @param maintenance the members that are in maintenance now
/// @param decision the daemon's last decision, which remains after the daemon has exited
public record RemediationStatus(
        Optional<Long> daemonPid,
        Optional<Paused> paused,
        List<InMaintenance> maintenance,
        Optional<DaemonDecision> decision) {
    /// An operator's request to pause automatic repair.
    public record Paused(String reason, String user, Instant since) {}

    /// A member that automatic repair ignores until the given time.
    public record InMaintenance(String host, String member, String user, Instant until) {}

    public static RemediationStatus of(ClusterFacts.ManagerFacts manager, Instant now) {
        var suspensions = manager.suspensions();
        var maintenance = new ArrayList<InMaintenance>();
        new TreeMap<>(suspensions.maintenance())
                .forEach((host, window) -> {
                    if (window.activeAt(now)) {
                        maintenance.add(
                                new InMaintenance(
                                        host, window.member(), window.user(), window.until()));
                    }
                });
        return new RemediationStatus(
                manager.daemonState() == ClusterFacts.DaemonState.RUNNING
                        ? manager.daemon().map(ClusterFacts.DaemonProcess::pid)
                        : Optional.empty(),
                suspensions
                        .pause()
                        .map(pause -> new Paused(pause.reason(), pause.user(), pause.since())),
                maintenance,
                manager.decision()
                        .map(last -> DaemonDecision.of(last, manager.remedies()::render)));
    }

    /// Returns the remedy for a crash loop that a running daemon reports.
    public Optional<Remedy> crashLoopRemedy() {
        if (daemonPid.isEmpty()) {
            return Optional.empty();
        }
        return decision.stream()
                .flatMap(DaemonDecision::all)
                .filter(each -> each.reason().equals(Optional.of(ErrorCode.CRASH_LOOP.name())))
                .flatMap(each -> each.remedy().stream())
                .findFirst();
    }
}
