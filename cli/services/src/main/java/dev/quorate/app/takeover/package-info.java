/// Makes this machine the manager of a cluster, from its state, an escrow or the backups.
@NullMarked
package dev.quorate.app.takeover;

import org.jspecify.annotations.NullMarked;
