/// End-to-end tests of backup inspection, key restores, drills and the runbook.
@NullMarked
package dev.quorate.tests.local.inspection;

import org.jspecify.annotations.NullMarked;
