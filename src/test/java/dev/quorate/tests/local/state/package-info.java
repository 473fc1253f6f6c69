/// Tests of the state stores.
@NullMarked
package dev.quorate.tests.local.state;

import org.jspecify.annotations.NullMarked;
