/// Decides from its files whether a member that fails to start is corrupt.
@NullMarked
package dev.quorate.manager.observe.data;

import org.jspecify.annotations.NullMarked;
