/// Reads and writes the bbolt file format.
@NullMarked
package dev.quorate.backup.snapshot.bolt;

import org.jspecify.annotations.NullMarked;
