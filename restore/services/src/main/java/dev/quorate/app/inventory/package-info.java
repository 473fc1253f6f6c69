/// Lists the backup store of a cluster, and records what it holds and what it has lost.
@NullMarked
package dev.quorate.app.inventory;

import org.jspecify.annotations.NullMarked;
