/// Rebuilds the snapshot file for any revision from a backup and the archived changes.
@NullMarked
package dev.quorate.restore.rebuild;

import org.jspecify.annotations.NullMarked;
