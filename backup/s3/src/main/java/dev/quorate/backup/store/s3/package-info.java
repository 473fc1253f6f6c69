/// A backup store in an S3-compatible bucket.
@NullMarked
package dev.quorate.backup.store.s3;

import org.jspecify.annotations.NullMarked;
