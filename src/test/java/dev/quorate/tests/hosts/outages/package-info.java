/// Tests of the repair and recovery of managed clusters whose servers fail, on test hosts.
@NullMarked
package dev.quorate.tests.hosts.outages;

import org.jspecify.annotations.NullMarked;
