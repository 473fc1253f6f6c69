/// The `demo` command.
@NullMarked
package dev.quorate.cli.demo;

import org.jspecify.annotations.NullMarked;
