/// Finds the changes that a revert takes back, and the state that each key returns to.
@NullMarked
package dev.quorate.restore.revert;

import org.jspecify.annotations.NullMarked;
