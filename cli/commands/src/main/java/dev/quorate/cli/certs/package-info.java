/// The `certs` commands.
@NullMarked
package dev.quorate.cli.certs;

import org.jspecify.annotations.NullMarked;
