/// Errors, remedies and text formatting that all modules share.
@NullMarked
package dev.quorate;

import org.jspecify.annotations.NullMarked;
