/// Caches backup and archive state locally, so that status commands never wait for a store.
@NullMarked
package dev.quorate.backup.status;

import org.jspecify.annotations.NullMarked;
