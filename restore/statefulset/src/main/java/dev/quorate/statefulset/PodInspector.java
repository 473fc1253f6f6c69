package dev.quorate.statefulset;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.manager.host.MemberFailure;
import dev.quorate.manager.node.NodeFacts;
import dev.quorate.manager.node.NodeHosts;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.NodeView.Activity;
import dev.quorate.manager.observe.NodeView.NodeProblem;
import dev.quorate.manager.observe.NodeView.PodView;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.restore.adopted.NodeReport;
import dev.quorate.statefulset.PodVolumes.Volume;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Turns the pods of one [PodSurvey] into the facts that the planner needs.
///
/// @param toStop the pods that a command has yet to stop
/// @param denials the missing rights for each pod that was asked for, if there are any
record PodInspector(
        PodSurvey survey,
        PodVolumes volumes,
        Observer.Purpose purpose,
        Set<String> toStop,
        Map<String, Optional<NodeProblem>> denials,
        InstantSource clock)
        implements NodeHosts.Inspector {
    @Override
    public NodeFacts inspect(HostSpec host) throws IOException, InterruptedException {
        EtcdPod template = survey.template(host);
        JsonNode pod = survey.pod(template).orElse(MissingNode.getInstance());
        var process = new PodProcess(pod, template.containerName(), clock.instant());
        Activity activity =
                new PodBlocks(survey.api(), template.containerName(), clock).activity(pod);
        boolean blocked = activity == Activity.BLOCKED;
        boolean responds = survey.member(template).flatMap(MemberView::answered).isPresent();
        boolean down = blocked || (!responds && process.fails());

        // A report needs no rights for a pod that it will not advise to repair.
        boolean needsRights =
                purpose == Observer.Purpose.CHANGE || !responds || PodBlocks.hasBlock(pod);
        Optional<NodeProblem> denial = needsRights ? denial(template) : Optional.empty();

        Volume volume = Volume.SKIPPED;
        boolean aboutToStop = isAboutToStop(template, process);
        if (purpose != Observer.Purpose.MONITOR && (down || aboutToStop)) {
            volume =
                    denial.isPresent()
                            ? Volume.unread(denial.get())
                            : volumes.read(template, blocked, aboutToStop, purpose);
        } else if (process.phase() == PodView.Phase.PENDING && denial.isEmpty()) {
            volume = volumes.ofPendingPod(template);
        }

        Optional<NodeProblem> obstacle =
                denial.or(() -> survey.unfit(template)).or(volume::obstacle);
        boolean survivor =
                PodBlocks.hasBlock(pod)
                        && PodBlocks.annotation(pod, PodBlocks.SURVIVOR).isPresent();
        PodView.Phase phase = survey.isSurplus(template) ? PodView.Phase.SURPLUS : process.phase();
        var view =
                new PodView(
                        template.name(),
                        phase,
                        process.describe(),
                        volume.data().isPresent(),
                        volume.problem(),
                        obstacle,
                        survivor,
                        template.hasStopHook(),
                        template.startMax(),
                        survey.api().spec().kubectl());

        NodeFacts.Settings settings = settings(template);
        var service =
                new NodeFacts.Service(
                        activity,
                        blocked ? Optional.empty() : process.age(),
                        down
                                ? new PodLogs(survey.api()).failure(template, pod)
                                : MemberFailure.NONE);
        NodeFacts.Storage storage =
                volume.data()
                        .map(NodeReport.Data::storage)
                        .orElse(NodeFacts.Storage.unread(volumes.volumeClaims(template)));
        NodeFacts.Log log =
                volume.data().map(data -> logOf(pod, data.log())).orElse(NodeFacts.Log.UNREAD);
        return NodeFacts.ofPod(
                view, settings, service, storage, log, /* changing= */ process.isStopping());
    }

    private boolean isAboutToStop(EtcdPod template, PodProcess process) {
        boolean learner =
                survey.member(template).filter(member -> member.member().learner()).isPresent();
        return toStop.contains(template.name()) && process.isReady() && !learner;
    }

    /// The index of a pod that a restore has left out says nothing about the restored cluster.
    private static NodeFacts.Log logOf(JsonNode pod, NodeFacts.Log log) {
        if (PodBlocks.annotation(pod, PodBlocks.LEFT_OUT).isEmpty()) {
            return log;
        }
        return new NodeFacts.Log(log.writer(), log.lastIndex(), 0, log.restored(), log.blank());
    }

    private NodeFacts.Settings settings(EtcdPod template) {
        try {
            return survey.settings(template);
        } catch (IllegalArgumentException hidden) {
            throw volumes.unusable(hidden);
        }
    }

    private Optional<NodeProblem> denial(EtcdPod template) throws InterruptedException {
        if (!denials.containsKey(template.name())) {
            try {
                new RestoreRights(survey.api(), survey.set())
                        .requireForBlocking(List.of(template.name()));
                denials.put(template.name(), Optional.empty());
            } catch (OperatorException refused) {
                if (refused.code() != ErrorCode.STATEFULSET_INVALID) {
                    throw refused;
                }
                denials.put(template.name(), Optional.of(NodeProblem.of(refused)));
            }
        }
        return denials.getOrDefault(template.name(), Optional.empty());
    }
}
