/// Tests `dr rescue` on damaged data directories of real etcd members.
@NullMarked
package dev.quorate.tests.local.rescue;

import org.jspecify.annotations.NullMarked;
