/// Stores the manager's state as files in the state directory.
@NullMarked
package dev.quorate.manager.state.file;

import org.jspecify.annotations.NullMarked;
