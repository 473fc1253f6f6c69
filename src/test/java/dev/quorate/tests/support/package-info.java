/// Test fixtures that run real servers on free local ports and stop them by process ID.
@NullMarked
package dev.quorate.tests.support;

import org.jspecify.annotations.NullMarked;
