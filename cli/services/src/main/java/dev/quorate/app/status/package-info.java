/// Gathers the facts about a cluster, and reports the status of clusters and of the daemon.
@NullMarked
package dev.quorate.app.status;

import org.jspecify.annotations.NullMarked;
