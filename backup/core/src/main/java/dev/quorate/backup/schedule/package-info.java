/// Decides when scheduled jobs are due, runs them under a lock, and records the results.
@NullMarked
package dev.quorate.backup.schedule;

import org.jspecify.annotations.NullMarked;
