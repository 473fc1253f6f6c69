/// Repairs the members of adopted clusters on test hosts.
@NullMarked
package dev.quorate.tests.hosts.members;

import org.jspecify.annotations.NullMarked;
