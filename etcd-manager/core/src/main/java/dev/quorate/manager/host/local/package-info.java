/// Runs members as processes on this machine.
@NullMarked
package dev.quorate.manager.host.local;

import org.jspecify.annotations.NullMarked;
