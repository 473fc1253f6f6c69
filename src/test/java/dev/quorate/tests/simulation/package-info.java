/// Runs the real commands and services on a model of etcd and its hosts, in virtual time.
@NullMarked
package dev.quorate.tests.simulation;

import org.jspecify.annotations.NullMarked;
