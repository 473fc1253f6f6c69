/// The planner's inputs and outputs: intents, history, decisions and steps.
@NullMarked
package dev.quorate.manager.plan.model;

import org.jspecify.annotations.NullMarked;
