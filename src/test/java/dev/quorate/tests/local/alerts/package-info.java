/// Tests notifications and the monitoring files with real Prometheus and Alertmanager.
@NullMarked
package dev.quorate.tests.local.alerts;

import org.jspecify.annotations.NullMarked;
