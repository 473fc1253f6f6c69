/// Uploads, reads and deletes the snapshots of one cluster in a store.
@NullMarked
package dev.quorate.backup.repository;

import org.jspecify.annotations.NullMarked;
