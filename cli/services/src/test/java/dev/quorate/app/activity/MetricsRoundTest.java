package dev.quorate.app.activity;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.Membership.Member;
import dev.quorate.manager.observe.ProbeResult;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

class MetricsRoundTest {
    @Test
    void learnerThatHasNotPublishedItsNameIsChartedUnderTheNameOnItsHost() {
        var id = new MemberId(0xabc);
        var owner =
                new DataOwner(
                        true,
                        "dev",
                        new Incarnation("run-1"),
                        "dev-4",
                        Optional.of(id),
                        DataOwner.Stage.JOINED);
        var host =
                new HostView(
                        new HostSpec("h4", "192.0.2.4", "", true, 2379, 2380, Path.of("/data/4")),
                        true,
                        Optional.of(owner),
                        Optional.of(Instant.EPOCH),
                        HostView.Data.PRESENT,
                        Optional.empty(),
                        new ProbeResult.NoResponse("deadline exceeded"));
        var learner =
                new MemberView(
                        new Member(id, "", List.of(), List.of(), true),
                        Optional.of(host),
                        MemberView.State.LEARNING,
                        Optional.empty());
        var view =
                new ClusterView(
                        Instant.EPOCH,
                        Optional.empty(),
                        List.of(host),
                        List.of(learner),
                        List.of());

        assertThat(new MetricsRound(view, Map.of(), Map.of()).names()).containsExactly("dev-4");
    }
}
