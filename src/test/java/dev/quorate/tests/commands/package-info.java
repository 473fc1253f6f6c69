/// Tests of the launcher script and the demo.
@NullMarked
package dev.quorate.tests.commands;

import org.jspecify.annotations.NullMarked;
