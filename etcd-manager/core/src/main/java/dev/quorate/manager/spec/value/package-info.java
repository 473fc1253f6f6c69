/// Validated value types of a spec: sizes, durations, names, addresses and versions.
@NullMarked
package dev.quorate.manager.spec.value;

import org.jspecify.annotations.NullMarked;
