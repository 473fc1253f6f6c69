/// Takes a snapshot of a running cluster and uploads it to the backup store.
@NullMarked
package dev.quorate.backup.capture;

import org.jspecify.annotations.NullMarked;
