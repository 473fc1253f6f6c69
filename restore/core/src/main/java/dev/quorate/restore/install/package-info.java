/// Creates member data directories from a snapshot with etcd's own restore tool.
@NullMarked
package dev.quorate.restore.install;

import org.jspecify.annotations.NullMarked;
