/// The long-running process: reconcile loops, archivers and scheduled jobs for all clusters.
@NullMarked
package dev.quorate.daemon;

import org.jspecify.annotations.NullMarked;
