/// The `host` commands.
@NullMarked
package dev.quorate.cli.host;

import org.jspecify.annotations.NullMarked;
