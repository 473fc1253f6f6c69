/// Tests with Docker: Quorate's image, and etcd in Testcontainers.
@NullMarked
package dev.quorate.tests.hosts.containers;

import org.jspecify.annotations.NullMarked;
