/// Fault injection tests that crash commands, daemons and members of real clusters.
@NullMarked
package dev.quorate.tests.local.chaos;

import org.jspecify.annotations.NullMarked;
