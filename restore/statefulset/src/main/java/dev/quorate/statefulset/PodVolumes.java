package dev.quorate.statefulset;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.manager.observe.NodeView.NodeProblem;
import dev.quorate.manager.observe.NodeView.PodView;
import dev.quorate.manager.observe.Observer;
import dev.quorate.restore.adopted.NodeReport;

import org.jspecify.annotations.Nullable;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/// Reaches the volumes of single pods through [VolumeJobs], and limits the wait for each Job.
final class PodVolumes {
    /// The wait for a volume that no decision depends on yet.
    private static final Duration BRIEF_WAIT = Duration.ofSeconds(20);

    private final StatefulSetApi api;
    private final VolumeJobs.Created created;

    /// The end of the wait for each volume, so that a Job that does not start delays only one
    /// observation.
    private final Map<Wait, Deadline> waits = new ConcurrentHashMap<>();

    private @Nullable VolumeJobs jobs;

    PodVolumes(StatefulSetApi api, VolumeJobs.Created created) {
        this.api = api;
        this.created = created;
    }

    synchronized VolumeJobs jobs() throws IOException {
        if (jobs == null) {
            jobs = new VolumeJobs(api, created);
        }
        return jobs;
    }

    /// Deletes the Jobs that this object has created.
    synchronized void removeJobs() throws InterruptedException {
        if (jobs != null) {
            jobs.remove(false);
        }
    }

    /// A block can free a volume, so it begins another wait.
    private record Wait(String pod, boolean blocked, Duration limit) {}

    /// The result of reading a volume.
    ///
    /// @param mayPass whether the problem may end once the pod is blocked, or with more time
    record Volume(Optional<NodeReport.Data> data, Optional<NodeProblem> problem, boolean mayPass) {
        static final Volume SKIPPED = new Volume(Optional.empty(), Optional.empty(), true);

        static Volume unread(NodeProblem problem) {
            return new Volume(Optional.empty(), Optional.of(problem), false);
        }

        static Volume notYet(OperatorException cause) {
            return new Volume(Optional.empty(), Optional.of(NodeProblem.of(cause)), true);
        }

        Optional<NodeProblem> obstacle() {
            return mayPass ? Optional.empty() : problem;
        }
    }

    /// Reads a volume, and reports a failure in the result.
    ///
    /// @param aboutToStop whether the pod serves, and is about to be stopped
    Volume read(EtcdPod template, boolean blocked, boolean aboutToStop, Observer.Purpose purpose)
            throws IOException, InterruptedException {
        boolean needed = blocked || aboutToStop;
        var wait =
                new Wait(
                        template.name(),
                        blocked,
                        needed && purpose == Observer.Purpose.CHANGE
                                ? VolumeJobs.START_MAX
                                : BRIEF_WAIT);
        Deadline deadline = waits.computeIfAbsent(wait, _ -> Deadline.after(wait.limit()));
        try {
            if (!requireVolumeClaims(template, blocked) && !blocked) {
                return Volume.notYet(
                        api.refusal(
                                "the volume of pod %s is ReadWriteOncePod, so it can be read only while the pod is blocked"
                                        .formatted(template.name()),
                                api.kubectl("logs " + template.name())));
            }
            var _ = jobs().start(template, deadline);
            waits.remove(wait);
            NodeReport report = NodeReport.parse(jobs().call(template, "inspect"));
            return new Volume(
                    Optional.of(report.data(volumeClaims(template))), Optional.empty(), true);
        } catch (OperatorException failed) {
            if (blocked && failed.code() == ErrorCode.HOST_UNREACHABLE) {
                return Volume.unread(
                        NodeProblem.of(
                                failed.withRemedy(failed.remedy().or(giveUpVolume(template)))));
            }
            return deadline.expired() && !needed
                    ? Volume.notYet(failed)
                    : Volume.unread(NodeProblem.of(failed));
        }
    }

    /// Reads nothing, but reports a missing PVC.
    Volume ofPendingPod(EtcdPod template) throws InterruptedException {
        try {
            var _ = requireVolumeClaims(template, false);
            return Volume.SKIPPED;
        } catch (OperatorException missing) {
            return Volume.notYet(missing);
        }
    }

    /// Returns the steps that give a blocked pod an empty volume. Quorate never deletes a PVC.
    private Remedy giveUpVolume(EtcdPod template) {
        return api.kubectl("delete --wait=false pvc")
                .withAll(volumeClaims(template))
                .comment("only if the volume is lost for good")
                .then(
                        PodView.release(api.spec().kubectl(), template.name())
                                .comment("the next pod gets an empty PVC"))
                .then(Remedy.RETRY);
    }

    /// Returns whether a Job can mount the volumes beside the pod.
    ///
    /// @throws OperatorException if a PVC is gone. The controller creates one only together with a
    ///   pod.
    private boolean requireVolumeClaims(EtcdPod template, boolean blocked)
            throws InterruptedException {
        boolean shareable = true;
        for (String name : volumeClaims(template)) {
            Optional<JsonNode> found =
                    api.get("persistentvolumeclaims", name)
                            .filter(it -> !it.path("metadata").has("deletionTimestamp"));
            if (found.isEmpty()) {
                Remedy renew =
                        blocked
                                ? PodView.release(api.spec().kubectl(), template.name())
                                : api.kubectl("delete pod " + template.name());
                throw api.refusal(
                        "PVC %s is missing or being deleted".formatted(name),
                        renew.comment("the next pod gets an empty PVC").then(Remedy.RETRY));
            }
            shareable &=
                    !found.get().at("/spec/accessModes").toString().contains("ReadWriteOncePod");
        }
        return shareable;
    }

    List<String> volumeClaims(EtcdPod template) {
        try {
            return template.mounts().stream().map(EtcdPod.Mount::volumeClaim).distinct().toList();
        } catch (IllegalArgumentException hidden) {
            throw unusable(hidden);
        }
    }

    OperatorException unusable(IllegalArgumentException hidden) {
        return api.refusal(
                String.valueOf(hidden.getMessage()),
                api.kubectl("get statefulset %s -o yaml".formatted(api.spec().name())));
    }
}
