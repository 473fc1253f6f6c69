package dev.quorate.statefulset;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.NoticeListener;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.Waiting;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.restore.adopted.AdoptedSteps;
import dev.quorate.statefulset.PodStatus.Fault;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/// Follows the restored pods until clients can use them.
///
/// etcd may have quorum long before that: a Service sends clients only to ready pods, and Bitnami's
/// chart first probes a pod after a minute.
final class PodStartup {
    /// Kubernetes retries a failed image pull within this time.
    private static final Duration FAULT_GRACE = Duration.ofSeconds(30);

    /// The time to delete and create the pods, as measured with local volumes.
    private static final Duration POD_REPLACEMENT = Duration.ofSeconds(10);

    /// How long to wait for the remaining pods once a majority is ready.
    private static final Duration MINORITY_WAIT = Duration.ofSeconds(45);

    /// etcd logs the values of its variables, which may include Bitnami's `ETCD_ROOT_PASSWORD`.
    private static final Pattern VARIABLE =
            Pattern.compile("(unrecognized|recognized and used) environment variable");

    /// Bitnami's scripts write colors even without a terminal.
    private static final Pattern COLOR = Pattern.compile("\\e\\[[0-9;]*m");

    private static final int LOG_LINES = 20;
    private static final String INSTALLED = "The restored data is installed on every volume.";

    private final StatefulSetApi api;

    private final String container;
    private final InstantSource clock;
    private final NoticeListener notes;

    private Optional<Instant> servingSince = Optional.empty();
    private boolean awaited;
    private List<String> names;

    PodStartup(StatefulSetApi api, List<EtcdPod> pods, InstantSource clock, NoticeListener notes) {
        this.api = api;
        this.names = pods.stream().map(EtcdPod::name).toList();
        this.container = pods.getFirst().container().path("name").asString("");
        this.clock = clock;
        this.notes = notes;
    }

    /// Estimates how long it takes to replace the pods, until the first one is ready.
    static Duration expectedWait(JsonNode container) {
        int delay =
                Math.max(
                        container.at("/startupProbe/initialDelaySeconds").asInt(0),
                        container.at("/readinessProbe/initialDelaySeconds").asInt(0));
        return POD_REPLACEMENT.plusSeconds(
                delay + container.at("/readinessProbe/periodSeconds").asInt(0) / 2);
    }

    /// Follows only these pods, because the others are left out.
    void expect(List<String> pods) {
        names = pods;
    }

    /// Returns since when etcd has had both quorum and a ready pod.
    Optional<Instant> servingSince() {
        return servingSince;
    }

    /// Deletes the pods that failed in an earlier attempt. Their next restart may be minutes away,
    /// and would not use a corrected template.
    void replaceFailed() throws InterruptedException {
        for (PodStatus pod : read()) {
            if (pod.fault().isPresent()) {
                var _ = api.delete("pods", pod.name());
            }
        }
    }

    /// Waits for etcd's quorum, and then for ready pods.
    ///
    /// @throws OperatorException at the deadline, or as soon as failing pods rule out a quorum
    void await(AdoptedSteps steps, Deadline deadline) throws IOException, InterruptedException {
        Optional<Problem> problem =
                steps.awaitMembers(
                        deadline,
                        view ->
                                check(
                                        read(),
                                        view.voters().stream().anyMatch(MemberView::healthy),
                                        deadline));
        if (problem.isPresent()) {
            throw timedOut(problem.get().text(), read());
        }
        awaitReady(deadline);
    }

    /// Waits for pods that an interrupted command has started.
    void awaitIfResumed(Deadline deadline) throws InterruptedException {
        if (!awaited) {
            replaceFailed();
            awaitReady(deadline);
        }
    }

    private void awaitReady(Deadline deadline) throws InterruptedException {
        Deadline minorityWait = Deadline.after(MINORITY_WAIT);
        try (var _ = Waiting.on("the readiness probes of etcd's pods")) {
            while (true) {
                List<PodStatus> pods = read();
                check(pods, true, deadline);
                int ready = names.size() - unready(pods).size();
                if (ready <= names.size() / 2) {
                    minorityWait = Deadline.after(MINORITY_WAIT);
                }
                // etcd serves the restored data, so an unready pod must not keep it without
                // backups.
                if (ready == names.size() || minorityWait.expired() || deadline.expired()) {
                    if (ready == 0) {
                        notes.warning(
                                "etcd has quorum, but no pod is ready, so its Service has no"
                                        + " endpoint");
                    }
                    warnOfUnready(pods);
                    awaited = true;
                    return;
                }
                Deadline.pause(AdoptedSteps.POLL_INTERVAL);
            }
        }
    }

    private List<PodStatus> read() throws InterruptedException {
        return api.pods().stream()
                .map(pod -> PodStatus.of(pod, container))
                .filter(pod -> names.contains(pod.name()))
                .toList();
    }

    /// Returns the names of the pods that are not ready, or do not exist.
    private List<String> unready(List<PodStatus> pods) {
        List<String> ready = pods.stream().filter(PodStatus::ready).map(PodStatus::name).toList();
        return names.stream().filter(name -> !ready.contains(name)).toList();
    }

    /// Records the end of the outage, and fails if too many pods do.
    private void check(List<PodStatus> pods, boolean quorum, Deadline deadline)
            throws InterruptedException {
        if (!quorum || pods.stream().noneMatch(PodStatus::ready)) {
            servingSince = Optional.empty();
        } else if (servingSince.isEmpty()) {
            servingSince = Optional.of(clock.instant());
        }
        Optional<Fault> fault = PodStatus.preventingQuorum(pods, names.size());
        if (fault.isPresent() && deadline.since().reached(FAULT_GRACE)) {
            throw failed(fault.get());
        }
    }

    private OperatorException failed(Fault fault) throws InterruptedException {
        Remedy remedy = api.kubectl("describe pod " + fault.pod());
        if (fault.hasLog()) {
            remedy = api.kubectl("logs %s -c %s".formatted(fault.pod(), fault.container()));
        }
        return ErrorCode.CRASH_LOOP
                .error("etcd does not start: " + fault.describe(), INSTALLED, remedy)
                .with("log", showLog(fault));
    }

    private OperatorException timedOut(String problem, List<PodStatus> pods) {
        String pod = unready(pods).stream().findFirst().orElse(names.getFirst());
        return ErrorCode.TIMED_OUT.error(
                problem,
                INSTALLED,
                api.kubectl("describe pod " + pod).then(api.kubectl("logs --tail 50 " + pod)));
    }

    private void warnOfUnready(List<PodStatus> pods) throws InterruptedException {
        for (String name : unready(pods)) {
            notes.warning(
                    "pod %s is not ready; run: %s"
                            .formatted(name, api.kubectl("describe pod " + name)));
        }
        for (PodStatus pod : pods) {
            if (pod.fault().isPresent()) {
                notes.warning(pod.fault().get().describe());
                var _ = showLog(pod.fault().get());
            }
        }
    }

    /// Reports and returns the end of a container's log, if this user may read it.
    private List<String> showLog(Fault fault) throws InterruptedException {
        if (!fault.hasLog()) {
            return List.of();
        }
        String path =
                "%s/log?container=%s&tailLines=%d&limitBytes=1048576"
                        .formatted(api.path("pods", fault.pod()), fault.container(), 5 * LOG_LINES);
        List<String> lines = lastLines(api.client().text(path).orElse(""));
        if (!lines.isEmpty()) {
            notes.note("The log of pod %s ends with:".formatted(fault.pod()));
            lines.forEach(line -> notes.report(NoticeListener.Kind.DETAIL, line));
        }
        return lines;
    }

    /// Returns the end of a log, in a form that is safe to print.
    static List<String> lastLines(String log) {
        return lastLines(log, LOG_LINES);
    }

    static List<String> lastLines(String log, int linesMax) {
        List<String> lines =
                COLOR.matcher(log)
                        .replaceAll("")
                        .replace('\t', ' ')
                        .lines()
                        .filter(VARIABLE.asPredicate().negate())
                        .map(Text::printable)
                        .toList();
        return lines.subList(Math.max(0, lines.size() - linesMax), lines.size());
    }
}
