/// Encrypts and decrypts backups in the age format.
@NullMarked
package dev.quorate.backup.encryption;

import org.jspecify.annotations.NullMarked;
