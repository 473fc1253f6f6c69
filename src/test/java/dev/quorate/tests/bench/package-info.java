/// The benchmarks that `src/test/bench` runs. They measure, and assert nothing about time.
@NullMarked
package dev.quorate.tests.bench;

import org.jspecify.annotations.NullMarked;
