/// Reads individual keys from a backup and restores them into a running cluster.
@NullMarked
package dev.quorate.restore.keys;

import org.jspecify.annotations.NullMarked;
