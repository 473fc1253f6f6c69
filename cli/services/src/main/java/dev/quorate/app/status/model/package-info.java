/// The facts that status is computed from, and its results.
@NullMarked
package dev.quorate.app.status.model;

import org.jspecify.annotations.NullMarked;
