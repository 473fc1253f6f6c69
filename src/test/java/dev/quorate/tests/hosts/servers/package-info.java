/// Tests of clusters on servers, which share one [Fleet].
@NullMarked
package dev.quorate.tests.hosts.servers;

import org.jspecify.annotations.NullMarked;
