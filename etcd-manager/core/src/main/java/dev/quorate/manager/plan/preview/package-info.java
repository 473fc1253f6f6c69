/// Predicts the steps of an operation by asking the planner about simulated views.
@NullMarked
package dev.quorate.manager.plan.preview;

import org.jspecify.annotations.NullMarked;
