package dev.quorate.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Text;
import dev.quorate.manager.observe.Quorum;
import dev.quorate.manager.plan.PlanPreview;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Proceed;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.PlanStep.StopMember;

import org.junit.jupiter.api.Test;

import java.util.List;

/// A plan as a person reads it.
class PlanViewTest {
    private static final Quorum QUORUM = new Quorum(3, 2);

    private static Proceed stop(String reason) {
        return new Proceed(new StopMember("h1", "dev-1"), reason, QUORUM, QUORUM);
    }

    @Test
    void aShortStepIsOneLine() {
        var plan = new PlanPreview(List.of(stop("it is asked for")), new Converged("all is so"));

        assertThat(PlanView.lines(plan))
                .singleElement()
                .asString()
                .startsWith("  1. stop dev-1")
                .endsWith(": it is asked for   [2/3 healthy, 2 required]");
    }

    @Test
    void nothingIsWiderThanAPersonsWindow() {
        var reason = "because of a reason that takes many words ".repeat(5).strip();
        var plan =
                new PlanPreview(
                        List.of(stop(reason), stop("short")),
                        new Refuse(dev.quorate.ErrorCode.QUORUM_LOST, reason, "none"));

        var lines = PlanView.lines(plan);

        assertThat(lines)
                .allSatisfy(line -> assertThat(line).hasSizeLessThanOrEqualTo(Text.COLUMNS_MAX));
        assertThat(lines.stream().filter(line -> line.matches("  (\\d\\.|then) .*"))).hasSize(3);
        assertThat(String.join(" ", lines).replaceAll(" +", " "))
                .contains(reason + " [" + QUORUM + "]", "then it stops: " + reason);
    }
}
