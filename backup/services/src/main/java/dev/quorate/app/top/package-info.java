/// Ranks the writers of a cluster.
@NullMarked
package dev.quorate.app.top;

import org.jspecify.annotations.NullMarked;
