/// Creates the services and connects them.
@NullMarked
package dev.quorate.app.wiring;

import org.jspecify.annotations.NullMarked;
