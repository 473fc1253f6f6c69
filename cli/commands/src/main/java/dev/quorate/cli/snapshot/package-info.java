/// The `snapshot` commands.
@NullMarked
package dev.quorate.cli.snapshot;

import org.jspecify.annotations.NullMarked;
