/// Tests of several daemons that share their state in etcd.
@NullMarked
package dev.quorate.tests.daemons;

import org.jspecify.annotations.NullMarked;
