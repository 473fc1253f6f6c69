/// Application services that replace a cluster's data in place: restore, undo and quorum recovery.
@NullMarked
package dev.quorate.app.recovery;

import org.jspecify.annotations.NullMarked;
