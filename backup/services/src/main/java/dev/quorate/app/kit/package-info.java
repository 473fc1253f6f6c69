/// The recovery kit: one file with everything that recovers a cluster, except credentials.
@NullMarked
package dev.quorate.app.kit;

import org.jspecify.annotations.NullMarked;
