/// The `cluster upgrade`, `cluster defrag` and `cluster loadtest` commands.
@NullMarked
package dev.quorate.cli.maintenance;

import org.jspecify.annotations.NullMarked;
