/// Restore drills: restores a backup into a scratch cluster, compares every key and measures the
/// recovery time.
@NullMarked
package dev.quorate.restore.drill;

import org.jspecify.annotations.NullMarked;
