/// Tests defragmentation, the comparison of member data, and load tests.
@NullMarked
package dev.quorate.tests.local.maintenance;

import org.jspecify.annotations.NullMarked;
