/// Reads and writes the archive in a repository, and computes the recovery window.
@NullMarked
package dev.quorate.backup.log;

import org.jspecify.annotations.NullMarked;
