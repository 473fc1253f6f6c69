/// Tests of the daemon's automatic repair against real etcd processes.
@NullMarked
package dev.quorate.tests.local.repair;

import org.jspecify.annotations.NullMarked;
