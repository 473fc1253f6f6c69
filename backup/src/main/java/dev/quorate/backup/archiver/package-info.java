/// Follows etcd's watch stream and uploads every change as segments.
@NullMarked
package dev.quorate.backup.archiver;

import org.jspecify.annotations.NullMarked;
