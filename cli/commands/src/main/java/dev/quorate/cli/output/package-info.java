/// Renders tables, JSON, YAML and progress bars.
@NullMarked
package dev.quorate.cli.output;

import org.jspecify.annotations.NullMarked;
