/// Repairs the members of adopted clusters on test hosts.
@NullMarked
package dev.quorate.tests.members;

import org.jspecify.annotations.NullMarked;
