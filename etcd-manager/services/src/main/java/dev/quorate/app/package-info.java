/// The application layer: services that take requests and return result records.
@NullMarked
package dev.quorate.app;

import org.jspecify.annotations.NullMarked;
