/// Turns the facts about a cluster into conditions and a verdict, without side effects.
@NullMarked
package dev.quorate.app.status.rules;

import org.jspecify.annotations.NullMarked;
