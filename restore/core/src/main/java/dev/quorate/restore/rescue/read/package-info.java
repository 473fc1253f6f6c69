/// Reads the log and the database of a data directory, and diagnoses damage. All input is
/// untrusted: time and memory are proportional to its size.
@NullMarked
package dev.quorate.restore.rescue.read;

import org.jspecify.annotations.NullMarked;
