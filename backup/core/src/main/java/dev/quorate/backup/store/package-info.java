/// The interface to backup stores, which are directories or S3-compatible buckets.
@NullMarked
package dev.quorate.backup.store;

import org.jspecify.annotations.NullMarked;
