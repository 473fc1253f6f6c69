/// Prometheus metrics and the health and readiness endpoints of the daemon.
@NullMarked
package dev.quorate.daemon.metrics;

import org.jspecify.annotations.NullMarked;
