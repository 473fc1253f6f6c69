/// The base class of all commands, and their terminal: output, prompts and progress.
@NullMarked
package dev.quorate.cli.command;

import org.jspecify.annotations.NullMarked;
