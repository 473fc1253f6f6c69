/// Application services for restores and runbooks.
@NullMarked
package dev.quorate.app.restore;

import org.jspecify.annotations.NullMarked;
