/// The changes that the daemon makes: repairs, archiving, scheduled jobs, certificate renewal and
/// log rotation. Threads and timers belong to the daemon.
@NullMarked
package dev.quorate.app.automation;

import org.jspecify.annotations.NullMarked;
