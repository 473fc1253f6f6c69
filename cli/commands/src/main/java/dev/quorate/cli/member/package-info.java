/// The `member` commands.
@NullMarked
package dev.quorate.cli.member;

import org.jspecify.annotations.NullMarked;
