/// Tests of the Helm chart, rendered and installed on a test host.
@NullMarked
package dev.quorate.tests.hosts.helm;

import org.jspecify.annotations.NullMarked;
