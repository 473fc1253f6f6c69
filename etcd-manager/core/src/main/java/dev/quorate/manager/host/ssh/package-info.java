/// Runs members as systemd units on servers, through the OpenSSH client.
@NullMarked
package dev.quorate.manager.host.ssh;

import org.jspecify.annotations.NullMarked;
