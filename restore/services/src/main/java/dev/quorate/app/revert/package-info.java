/// Reverts a window of changes in a running cluster.
@NullMarked
package dev.quorate.app.revert;

import org.jspecify.annotations.NullMarked;
