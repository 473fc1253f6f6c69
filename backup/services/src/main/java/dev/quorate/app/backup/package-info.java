/// Application services for backups and the archive.
@NullMarked
package dev.quorate.app.backup;

import org.jspecify.annotations.NullMarked;
