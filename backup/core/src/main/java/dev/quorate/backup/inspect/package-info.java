/// Inspects backups: snapshot contents, key history and mass deletions.
@NullMarked
package dev.quorate.backup.inspect;

import org.jspecify.annotations.NullMarked;
