/// Generates specs for clusters whose members all run on this machine.
@NullMarked
package dev.quorate.manager.spec.local;

import org.jspecify.annotations.NullMarked;
