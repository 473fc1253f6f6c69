/// Cron expressions and their evaluation in a time zone.
@NullMarked
package dev.quorate.manager.spec.cron;

import org.jspecify.annotations.NullMarked;
