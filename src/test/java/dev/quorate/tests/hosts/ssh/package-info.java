/// Tests of how Quorate trusts, checks and changes a server over SSH, on test hosts.
@NullMarked
package dev.quorate.tests.hosts.ssh;

import org.jspecify.annotations.NullMarked;
