/// Verifies, shows, imports and stages snapshot files that Quorate did not write.
@NullMarked
package dev.quorate.app.snapshot;

import org.jspecify.annotations.NullMarked;
