/// Resolves a restore target to a revision and the snapshot and segments that lead to it.
@NullMarked
package dev.quorate.restore.plan;

import org.jspecify.annotations.NullMarked;
