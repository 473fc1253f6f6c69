/// Turns the data directories of stopped members into a snapshot file, even if they are damaged.
/// Start with [Rescue].
@NullMarked
package dev.quorate.restore.rescue;

import org.jspecify.annotations.NullMarked;
