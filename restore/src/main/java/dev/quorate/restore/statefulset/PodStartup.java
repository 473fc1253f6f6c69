package dev.quorate.restore.statefulset;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.NoticeListener;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.Waiting;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.restore.external.ExternalSteps;
import dev.quorate.restore.statefulset.PodStatus.Fault;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/// Follows the restored pods until clients can use them.
///
/// etcd may have quorum long before that: a Service sends clients only to ready pods, and Bitnami's
/// chart first probes a pod after a minute.
final class PodStartup {
    /// Kubernetes retries a failed image pull within this time.
    private static final Duration FAULT_GRACE = Duration.ofSeconds(30);

    /// How long to wait for the remaining pods once a majority is ready.
    private static final Duration MINORITY_WAIT = Duration.ofSeconds(45);

    private static final int LOG_LINES = 20;
    private static final String INSTALLED = "The restored data is installed on every volume.";

    private final StatefulSetApi api;
    private final List<String> names;
    private final InstantSource clock;
    private final NoticeListener notes;

    private Optional<Instant> servingSince = Optional.empty();
    private boolean awaited;

    PodStartup(StatefulSetApi api, List<EtcdPod> pods, InstantSource clock, NoticeListener notes) {
        this.api = api;
        this.names = pods.stream().map(EtcdPod::name).toList();
        this.clock = clock;
        this.notes = notes;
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
    void await(ExternalSteps steps, Deadline deadline) throws IOException, InterruptedException {
        Optional<String> problem =
                steps.awaitMembers(
                        deadline,
                        view ->
                                check(
                                        read(),
                                        view.voters().stream().anyMatch(MemberView::healthy),
                                        deadline));
        if (problem.isPresent()) {
            throw timedOut(problem.get(), read());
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
                    if (deadline.expired()) {
                        throw timedOut(
                                "etcd has started, but only %d/%d pods became ready in time"
                                        .formatted(ready, names.size()),
                                pods);
                    }
                    minorityWait = Deadline.after(MINORITY_WAIT);
                } else if (ready == names.size() || minorityWait.expired()) {
                    warnOfUnready(pods);
                    awaited = true;
                    return;
                }
                Deadline.pause(ExternalSteps.POLL_INTERVAL);
            }
        }
    }

    private List<PodStatus> read() throws InterruptedException {
        return api.pods().stream().map(PodStatus::of).toList();
    }

    /// Includes the pods that do not exist.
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
                "%s/log?container=%s&tailLines=%d&limitBytes=65536"
                        .formatted(api.path("pods", fault.pod()), fault.container(), LOG_LINES);
        List<String> lines =
                api.client()
                        .text(path)
                        .orElse("")
                        .lines()
                        // Bitnami's scripts write colors even without a terminal.
                        .map(line ->
                                Text.printable(
                                        line.replaceAll("\\e\\[[0-9;]*m", "").replace('\t', ' ')))
                        .toList();
        if (!lines.isEmpty()) {
            notes.note("The log of pod %s ends with:".formatted(fault.pod()));
            lines.forEach(line -> notes.report(NoticeListener.Kind.DETAIL, line));
        }
        return lines;
    }
}
