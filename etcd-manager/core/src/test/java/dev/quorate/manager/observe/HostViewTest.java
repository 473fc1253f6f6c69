package dev.quorate.manager.observe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.observe.DataOwner.Stage;
import dev.quorate.manager.observe.ProbeResult.ForeignCluster;
import dev.quorate.manager.observe.ProbeResult.NoResponse;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.Incarnation;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

class HostViewTest {
    private static final HostSpec HOST =
            new HostSpec("h1", "10.0.0.1", "", true, 2379, 2380, Path.of("/data/1"));
    private static final DataOwner OURS =
            new DataOwner(
                    true, "us", new Incarnation("run-1"), "c-1", Optional.empty(), Stage.JOINED);
    private static final ProbeResult SILENT = new NoResponse("connection refused");
    private static final ProbeResult FOREIGN = new ForeignCluster(1, 2);

    @Test
    void discardedResponseStillShowsThatEtcdRuns() {
        assertThat(host(Optional.empty(), FOREIGN).anyEtcdResponds()).isTrue();
        assertThat(host(Optional.empty(), ProbeResult.unidentified()).anyEtcdResponds()).isTrue();
        assertThat(host(Optional.empty(), SILENT).anyEtcdResponds()).isFalse();
    }

    @Test
    void endpointIsCurrentOnlyIfKnownToBelongToThisIncarnation() {
        assertThat(host(Optional.of(OURS), SILENT).hasCurrentEndpoint()).isTrue();
        assertThat(host(Optional.of(OURS), FOREIGN).hasCurrentEndpoint()).isFalse();
        assertThat(host(Optional.of(OURS.asSuperseded()), SILENT).hasCurrentEndpoint()).isFalse();
        assertThat(host(Optional.empty(), SILENT).hasCurrentEndpoint()).isFalse();
    }

    @Test
    void outageIsExplainedByAMemberAndNotByASpare() {
        var hosts = List.of(HostView.empty(HOST), host(Optional.of(OURS), SILENT));

        assertThat(new ClusterView(Instant.EPOCH, Optional.empty(), hosts).endpointProblem())
                .isEqualTo(": connection refused");
    }

    private static HostView host(Optional<DataOwner> owner, ProbeResult probe) {
        return new HostView(
                HOST,
                owner.isPresent(),
                owner,
                Optional.empty(),
                HostView.Data.NONE,
                Optional.empty(),
                probe);
    }
}
