/// Application services for restores, drills and runbooks.
@NullMarked
package dev.quorate.app.restore;

import org.jspecify.annotations.NullMarked;
