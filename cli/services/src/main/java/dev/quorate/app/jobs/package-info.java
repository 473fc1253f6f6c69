/// The scheduled jobs (snapshots, verification, pruning and drills) and the service that manages
/// their schedules.
@NullMarked
package dev.quorate.app.jobs;

import org.jspecify.annotations.NullMarked;
