/// Watches etcd and uploads every change to the backup store as archive segments.
@NullMarked
package dev.quorate.backup.archiver;

import org.jspecify.annotations.NullMarked;
