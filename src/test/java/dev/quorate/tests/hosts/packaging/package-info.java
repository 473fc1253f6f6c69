/// Tests of the packages and of the guides that install them, on test hosts.
@NullMarked
package dev.quorate.tests.hosts.packaging;

import org.jspecify.annotations.NullMarked;
