/// Tests of adopted clusters whose members are systemd units, on test hosts.
@NullMarked
package dev.quorate.tests.hosts.systemd;

import org.jspecify.annotations.NullMarked;
