/// Provides the identifiers, signed JSON and stream helpers that all repository formats share.
@NullMarked
package dev.quorate.backup.format;

import org.jspecify.annotations.NullMarked;
