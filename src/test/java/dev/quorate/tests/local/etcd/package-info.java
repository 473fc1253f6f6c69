/// Tests of the etcd client against real etcd of every supported version.
@NullMarked
package dev.quorate.tests.local.etcd;

import org.jspecify.annotations.NullMarked;
