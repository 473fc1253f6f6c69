/// The interface to the hosts that run members, and the member records stored on them.
@NullMarked
package dev.quorate.manager.host;

import org.jspecify.annotations.NullMarked;
