/// Tests that run real etcd on this machine, in one package for each feature.
@NullMarked
package dev.quorate.tests.local;

import org.jspecify.annotations.NullMarked;
