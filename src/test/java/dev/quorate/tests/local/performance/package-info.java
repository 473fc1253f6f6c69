/// Tests that Quorate finds out why a real etcd is slow.
@NullMarked
package dev.quorate.tests.local.performance;

import org.jspecify.annotations.NullMarked;
