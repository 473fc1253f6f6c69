/// A backup store in a local directory.
@NullMarked
package dev.quorate.backup.store.fs;

import org.jspecify.annotations.NullMarked;
