/// The soak test of the daemon, which `src/test/run soak` runs.
@NullMarked
package dev.quorate.tests.hosts.soak;

import org.jspecify.annotations.NullMarked;
