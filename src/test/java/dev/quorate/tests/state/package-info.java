/// Tests of the state stores.
@NullMarked
package dev.quorate.tests.state;

import org.jspecify.annotations.NullMarked;
