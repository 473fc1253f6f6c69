/// A benchmark of one daemon managing many fake clusters.
@NullMarked
package dev.quorate.tests.fleet;

import org.jspecify.annotations.NullMarked;
