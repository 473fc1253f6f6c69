/// The `backup` commands.
@NullMarked
package dev.quorate.cli.backup;

import org.jspecify.annotations.NullMarked;
