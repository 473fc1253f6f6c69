/// The scheduled jobs: snapshots, verification, pruning and drills.
@NullMarked
package dev.quorate.app.jobs;

import org.jspecify.annotations.NullMarked;
