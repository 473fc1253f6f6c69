/// The `kube` commands.
@NullMarked
package dev.quorate.cli.kube;

import org.jspecify.annotations.NullMarked;
