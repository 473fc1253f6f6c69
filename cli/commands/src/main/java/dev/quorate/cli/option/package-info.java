/// Command-line options and arguments that several commands share.
@NullMarked
package dev.quorate.cli.option;

import org.jspecify.annotations.NullMarked;
