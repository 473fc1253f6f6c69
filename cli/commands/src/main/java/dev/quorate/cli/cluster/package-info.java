/// The `cluster` and `ops` commands.
@NullMarked
package dev.quorate.cli.cluster;

import org.jspecify.annotations.NullMarked;
