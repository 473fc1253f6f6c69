/// The interface to the hosts that run members, and the identity records stored on them.
@NullMarked
package dev.quorate.manager.host;

import org.jspecify.annotations.NullMarked;
