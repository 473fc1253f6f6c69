/// Tests of the cluster lifecycle commands against real etcd processes.
@NullMarked
package dev.quorate.tests.local.lifecycle;

import org.jspecify.annotations.NullMarked;
