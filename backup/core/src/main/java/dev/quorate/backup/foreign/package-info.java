/// Unpacks, verifies and imports snapshot files of other tools.
@NullMarked
package dev.quorate.backup.foreign;

import org.jspecify.annotations.NullMarked;
