/// Copies the verified objects of a repository to another store.
@NullMarked
package dev.quorate.backup.copy;

import org.jspecify.annotations.NullMarked;
