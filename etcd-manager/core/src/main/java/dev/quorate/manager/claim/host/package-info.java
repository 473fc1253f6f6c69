/// Stores and checks the fencing token on a server or on this machine.
@NullMarked
package dev.quorate.manager.claim.host;

import org.jspecify.annotations.NullMarked;
