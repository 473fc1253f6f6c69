/// Builds a snapshot file at any revision from a base snapshot and later events.
@NullMarked
package dev.quorate.backup.snapshot.rebuild;

import org.jspecify.annotations.NullMarked;
