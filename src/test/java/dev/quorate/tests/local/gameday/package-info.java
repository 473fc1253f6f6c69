/// Game days: seeded histories and disasters on real clusters, which a scripted operator repairs
/// with nothing but the commands that Quorate prints.
@NullMarked
package dev.quorate.tests.local.gameday;

import org.jspecify.annotations.NullMarked;
