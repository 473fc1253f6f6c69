/// Verifies that a restored cluster serves the data of the backup.
@NullMarked
package dev.quorate.restore.verify;

import org.jspecify.annotations.NullMarked;
