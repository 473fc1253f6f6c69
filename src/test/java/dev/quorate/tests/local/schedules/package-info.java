/// End-to-end tests of the daemon's scheduled jobs and archivers.
@NullMarked
package dev.quorate.tests.local.schedules;

import org.jspecify.annotations.NullMarked;
