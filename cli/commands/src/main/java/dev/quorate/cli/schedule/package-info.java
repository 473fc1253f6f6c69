/// The `backup schedule` commands.
@NullMarked
package dev.quorate.cli.schedule;

import org.jspecify.annotations.NullMarked;
