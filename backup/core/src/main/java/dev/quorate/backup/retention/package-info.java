/// Decides which backups and segments to retain, and prunes the rest.
@NullMarked
package dev.quorate.backup.retention;

import org.jspecify.annotations.NullMarked;
