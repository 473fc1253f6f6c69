package dev.quorate.manager.plan.model;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.plan.model.Decision.Proceed;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.preview.PlanPreview;

import java.util.List;

/// Helpers for asserting on decisions.
public final class Decisions {
    private Decisions() {}

    /// Lists the types of a plan's steps, in order.
    public static List<String> steps(PlanPreview preview) {
        return preview.steps().stream()
                .map(proceed -> proceed.step().getClass().getSimpleName())
                .toList();
    }

    public static PlanStep first(Decision decision) {
        assertThat(decision).isInstanceOf(Proceed.class);
        return ((Proceed) decision).step();
    }

    /// Returns the error code of a refusal.
    public static dev.quorate.ErrorCode refusal(Decision decision) {
        assertThat(decision).isInstanceOf(Refuse.class);
        return ((Refuse) decision).code();
    }
}
