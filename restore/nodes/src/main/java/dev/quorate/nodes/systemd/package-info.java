/// Reads, stops and starts the systemd unit that runs a member of an adopted cluster.
@NullMarked
package dev.quorate.nodes.systemd;

import org.jspecify.annotations.NullMarked;
