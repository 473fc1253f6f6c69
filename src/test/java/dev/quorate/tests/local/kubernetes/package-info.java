/// Tests of Kubernetes objects in backups.
@NullMarked
package dev.quorate.tests.local.kubernetes;

import org.jspecify.annotations.NullMarked;
