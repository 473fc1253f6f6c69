/// Tests of the launcher, the demo, the scripts and the release.
@NullMarked
package dev.quorate.tests.local.installation;

import org.jspecify.annotations.NullMarked;
