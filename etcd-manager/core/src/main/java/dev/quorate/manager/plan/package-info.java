/// Decides the next step from the desired and the observed state, without side effects.
@NullMarked
package dev.quorate.manager.plan;

import org.jspecify.annotations.NullMarked;
