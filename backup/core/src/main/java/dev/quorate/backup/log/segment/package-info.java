/// Implements the file format of archive segments.
@NullMarked
package dev.quorate.backup.log.segment;

import org.jspecify.annotations.NullMarked;
