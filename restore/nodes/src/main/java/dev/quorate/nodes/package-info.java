/// The installation of an adopted cluster on nodes that Quorate reaches over SSH.
@NullMarked
package dev.quorate.nodes;

import org.jspecify.annotations.NullMarked;
