package dev.quorate.statefulset;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.statefulset.PodStatus.Fault;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

import tools.jackson.databind.json.JsonMapper;

import java.util.List;

/// Tells pods that are still starting from pods that will not start.
class PodStatusTest {
    private static final String CRASHING = "restartCount: 2, state: {terminated: {exitCode: 1}}";

    private static PodStatus pod(String metadata, String status) {
        String text = "{metadata: {name: db-0, %s}, status: {%s}}".formatted(metadata, status);
        return PodStatus.of(
                JsonMapper.shared()
                        .valueToTree(new Load(LoadSettings.builder().build()).loadFromString(text)),
                "etcd");
    }

    private static PodStatus withContainer(String fields) {
        return pod("", "containerStatuses: [{name: etcd, %s}]".formatted(fields));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "state: {waiting: {reason: ContainerCreating}}",
                "restartCount: 1, state: {terminated: {exitCode: 1}}",
                "restartCount: 5, state: {running: {}}, lastState: {terminated: {exitCode: 1}}"
            })
    void waitsForAContainerThatMayStillStart(String fields) {
        assertThat(withContainer(fields).fault()).isEmpty();
    }

    @Test
    void namesTheLastExit() {
        var pod =
                withContainer(
                        "restartCount: 2, state: {waiting: {reason: CrashLoopBackOff}}, lastState:"
                                + " {terminated: {exitCode: 137, reason: OOMKilled}}");

        assertThat(pod.fault().map(Fault::describe))
                .hasValue(
                        "container etcd of pod db-0 has exited 3 times, last with code 137"
                                + " (OOMKilled)");
    }

    @Test
    void namesAnImageThatIsGone() {
        var pod = withContainer("state: {waiting: {reason: ImagePullBackOff, message: not found}}");

        assertThat(pod.fault())
                .hasValue(
                        new Fault(
                                "db-0",
                                "etcd",
                                "cannot start: ImagePullBackOff: not found",
                                false));
    }

    @Test
    void namesTheInitContainerThatHasNotSucceeded() {
        var pod =
                pod(
                        "",
                        "initContainerStatuses: [{name: done, ready: true, restartCount: 4, state: {terminated: {exitCode: 0}}}, {name: chown, %s}]"
                                .formatted(CRASHING));

        assertThat(pod.fault().map(Fault::container)).hasValue("chown");
    }

    @Test
    void terminatingPodIsNeitherReadyNorFailing() {
        var ready = "conditions: [{type: Ready, status: 'True'}]";

        assertThat(pod("", ready).ready()).isTrue();
        assertThat(pod("deletionTimestamp: now", ready).ready()).isFalse();
        assertThat(
                        pod(
                                        "deletionTimestamp: now",
                                        "containerStatuses: [{%s}]".formatted(CRASHING))
                                .fault())
                .isEmpty();
    }

    @Test
    void givesUpOnlyIfTheOtherPodsAreNoMajority() {
        var failing = withContainer(CRASHING);
        var running = withContainer("state: {running: {}}");

        assertThat(PodStatus.preventingQuorum(List.of(running), 3)).isEmpty();
        assertThat(PodStatus.preventingQuorum(List.of(failing, running, running), 3)).isEmpty();
        assertThat(PodStatus.preventingQuorum(List.of(failing, failing, running), 3)).isPresent();
        assertThat(PodStatus.preventingQuorum(List.of(failing), 3)).isPresent();
    }

    @Test
    void failingSidecarIsNoFaultOfEtcd() {
        String sidecar = "{name: metrics, %s}".formatted(CRASHING);

        assertThat(pod("", "containerStatuses: [%s]".formatted(sidecar)).fault()).isEmpty();
        assertThat(
                        pod(
                                        "",
                                        "initContainerStatuses: [%s], containerStatuses: [{name: etcd, state: {running: {}}}]"
                                                .formatted(sidecar))
                                .fault())
                .isEmpty();
    }
}
