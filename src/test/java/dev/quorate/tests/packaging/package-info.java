/// Tests of the packages and of the guides that install them, on test hosts.
@NullMarked
package dev.quorate.tests.packaging;

import org.jspecify.annotations.NullMarked;
