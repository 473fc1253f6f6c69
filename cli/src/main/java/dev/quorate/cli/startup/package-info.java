/// Records the JVM's start-up cache.
@NullMarked
package dev.quorate.cli.startup;

import org.jspecify.annotations.NullMarked;
