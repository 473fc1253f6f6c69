/// The application service that tests a restore, and a recovery kit, in a scratch cluster.
@NullMarked
package dev.quorate.app.drill;

import org.jspecify.annotations.NullMarked;
