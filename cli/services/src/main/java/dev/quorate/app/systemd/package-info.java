/// Installs the daemon as a systemd service.
@NullMarked
package dev.quorate.app.systemd;

import org.jspecify.annotations.NullMarked;
