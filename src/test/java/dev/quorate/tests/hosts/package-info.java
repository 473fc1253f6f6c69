/// Tests that need test hosts: Debian systems in namespaces, which require root.
@NullMarked
package dev.quorate.tests.hosts;

import org.jspecify.annotations.NullMarked;
