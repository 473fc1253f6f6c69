/// Records the JVM's startup cache.
@NullMarked
package dev.quorate.cli.startup;

import org.jspecify.annotations.NullMarked;
