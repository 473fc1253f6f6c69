/// Validates the simulation's etcd model against real etcd.
@NullMarked
package dev.quorate.tests.local.model;

import org.jspecify.annotations.NullMarked;
