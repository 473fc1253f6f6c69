package dev.quorate.statefulset;

import dev.quorate.manager.host.FailureClassifier;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.MemberFailure;

import tools.jackson.databind.JsonNode;

import java.util.List;

/// Reads etcd's output in a pod.
record PodLogs(StatefulSetApi api) {
    /// etcd prints long stack traces after the cause of its exit.
    private static final int LOG_LINES = 500;

    /// Explains etcd's last exit. Its line is in the current log between two rounds of a crash
    /// loop, and otherwise in the previous one.
    MemberFailure failure(EtcdPod template, JsonNode pod) throws InterruptedException {
        if (PodBlocks.hasBlock(pod) && PodBlocks.deletion(pod).isPresent()) {
            return FailureClassifier.classify(
                    PodBlocks.annotation(pod, PodBlocks.LAST_ERROR)
                            .map(HostFacts::logLines)
                            .orElse(List.of()));
        }
        MemberFailure current = FailureClassifier.classify(read(template, LOG_LINES, false));
        return current.equals(MemberFailure.NONE)
                ? FailureClassifier.classify(read(template, LOG_LINES, true))
                : current;
    }

    List<String> read(EtcdPod template, int lines, boolean previous) throws InterruptedException {
        String path =
                "%s/log?container=%s&tailLines=%d&previous=%s"
                        .formatted(
                                api.path("pods", template.name()),
                                template.containerName(),
                                lines,
                                previous);
        return PodStartup.lastLines(api.client().text(path).orElse(""), lines);
    }
}
