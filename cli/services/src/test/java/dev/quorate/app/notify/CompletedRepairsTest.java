package dev.quorate.app.notify;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.Test;

import java.util.List;

class CompletedRepairsTest {
    private static final String PEER_URL = "https://127.0.0.2:2380";

    @Test
    void omitsLearnersThatFailedToJoin() {
        var neverStarted = new MemberId(0xa5);
        List<PlanStep> done =
                List.of(
                        new PlanStep.RemoveMember(new MemberId(2), "prod-2"),
                        new PlanStep.AddLearner("h2", "prod-4", PEER_URL),
                        new PlanStep.RemoveMember(new MemberId(4), "prod-4"),
                        new PlanStep.AddLearner("h2", "prod-5", PEER_URL),
                        new PlanStep.RemoveMember(neverStarted, neverStarted.toString()),
                        new PlanStep.AddLearner("h2", "prod-6", PEER_URL),
                        new PlanStep.PromoteLearner(new MemberId(6), "prod-6"));

        assertThat(CompletedRepairs.describe(done))
                .containsExactly("prod-2 was replaced by prod-6");
    }
}
