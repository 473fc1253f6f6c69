/// Declares the keys of a cluster spec, and reads and writes it as YAML.
@NullMarked
package dev.quorate.manager.spec.codec;

import org.jspecify.annotations.NullMarked;
