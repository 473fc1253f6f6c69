/// Tests of Kubernetes objects in backups.
@NullMarked
package dev.quorate.tests.kubernetes;

import org.jspecify.annotations.NullMarked;
