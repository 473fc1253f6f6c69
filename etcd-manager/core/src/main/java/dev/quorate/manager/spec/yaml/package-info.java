/// A YAML tree with source positions, and validation of its fields.
@NullMarked
package dev.quorate.manager.spec.yaml;

import org.jspecify.annotations.NullMarked;
