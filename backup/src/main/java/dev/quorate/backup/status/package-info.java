/// Backup and archive state that is cached locally, so that status never waits for a store.
@NullMarked
package dev.quorate.backup.status;

import org.jspecify.annotations.NullMarked;
