/// Reads and writes cluster specs as YAML.
@NullMarked
package dev.quorate.manager.spec.codec;

import org.jspecify.annotations.NullMarked;
