/// Tests of the etcd client against real etcd of every supported version.
@NullMarked
package dev.quorate.tests.etcd;

import org.jspecify.annotations.NullMarked;
