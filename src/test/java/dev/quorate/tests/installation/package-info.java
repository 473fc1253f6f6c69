/// Tests the launcher, the demo and the packages.
@NullMarked
package dev.quorate.tests.installation;

import org.jspecify.annotations.NullMarked;
