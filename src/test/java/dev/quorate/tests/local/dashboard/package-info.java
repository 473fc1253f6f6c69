/// Tests the dashboard in a browser, and the JSON API and its access control, against a real
/// daemon.
@NullMarked
package dev.quorate.tests.local.dashboard;

import org.jspecify.annotations.NullMarked;
