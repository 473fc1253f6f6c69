/// Verifies stored backups and archive segments, and records the results.
@NullMarked
package dev.quorate.backup.verify;

import org.jspecify.annotations.NullMarked;
