/// The `restore` and `dr` commands.
@NullMarked
package dev.quorate.cli.restore;

import org.jspecify.annotations.NullMarked;
