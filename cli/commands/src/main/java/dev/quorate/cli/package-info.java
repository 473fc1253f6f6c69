/// The entry point of the command line, the command tree, help and error reporting.
@NullMarked
package dev.quorate.cli;

import org.jspecify.annotations.NullMarked;
