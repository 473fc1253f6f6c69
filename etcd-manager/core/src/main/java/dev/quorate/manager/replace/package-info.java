/// Replaces a cluster's data from any source on any target: in-place restore, undo and quorum
/// recovery.
@NullMarked
package dev.quorate.manager.replace;

import org.jspecify.annotations.NullMarked;
