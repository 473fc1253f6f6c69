package dev.quorate.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.manager.observe.Quorum;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Proceed;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.PlanStep.StopMember;
import dev.quorate.manager.plan.preview.PlanPreview;

import org.junit.jupiter.api.Test;

import java.util.List;

/// Tests the text of a plan.
class PlanViewTest {
    private static final Quorum QUORUM = new Quorum(3, 2);

    private static Proceed stop(String reason) {
        return new Proceed(new StopMember("h1", "dev-1"), reason, QUORUM, QUORUM);
    }

    @Test
    void printsShortStepOnOneLine() {
        var plan = new PlanPreview(List.of(stop("requested")), new Converged("done"));

        assertThat(PlanView.lines(plan))
                .singleElement()
                .asString()
                .startsWith("  1. Stop dev-1")
                .endsWith(": requested   [2/3 healthy, 2 required]");
    }

    @Test
    void printsQuorumOnlyWhereItChanges() {
        var lost = new Quorum(3, 1);
        var third = new Proceed(new StopMember("h2", "dev-2"), "requested", QUORUM, lost);
        var plan =
                new PlanPreview(
                        List.of(stop("first"), stop("second"), third), new Converged("done"));
        var lines = PlanView.lines(plan);
        assertThat(lines.get(0)).endsWith("[" + QUORUM + "]");
        assertThat(lines.get(1)).endsWith(": second");
        assertThat(lines.get(2)).endsWith("[" + lost + "]");
    }

    @Test
    void wrapsLongLines() {
        var reason = "because of a reason that takes many words ".repeat(5).strip();
        var plan =
                new PlanPreview(
                        List.of(stop(reason), stop("short")),
                        new Refuse(
                                dev.quorate.ErrorCode.QUORUM_LOST, reason, Remedy.check("none")));

        var lines = PlanView.lines(plan);

        assertThat(lines)
                .allSatisfy(line -> assertThat(line).hasSizeLessThanOrEqualTo(Text.COLUMNS_MAX));
        assertThat(lines.stream().filter(line -> line.matches("  (\\d\\.|Then) .*"))).hasSize(3);
        assertThat(String.join(" ", lines).replaceAll(" +", " "))
                .contains(reason + " [" + QUORUM + "]", "Then refused: " + reason);
    }
}
