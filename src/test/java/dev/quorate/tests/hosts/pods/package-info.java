/// Tests of the in-place restore of StatefulSets, on a test host.
@NullMarked
package dev.quorate.tests.hosts.pods;

import org.jspecify.annotations.NullMarked;
