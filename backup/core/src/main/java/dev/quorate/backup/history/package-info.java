/// Decides by content which lineage a cluster continues, and separates the branches of a fork.
@NullMarked
package dev.quorate.backup.history;

import org.jspecify.annotations.NullMarked;
