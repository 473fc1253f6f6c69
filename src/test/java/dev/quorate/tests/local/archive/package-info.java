/// End-to-end tests of continuous archiving against real etcd clusters.
@NullMarked
package dev.quorate.tests.local.archive;

import org.jspecify.annotations.NullMarked;
