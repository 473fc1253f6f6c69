/// End-to-end tests of snapshot backups to directories and S3.
@NullMarked
package dev.quorate.tests.local.snapshots;

import org.jspecify.annotations.NullMarked;
