/// Tests of the cluster lifecycle commands against real etcd processes.
@NullMarked
package dev.quorate.tests.lifecycle;

import org.jspecify.annotations.NullMarked;
