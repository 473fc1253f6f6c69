/// End-to-end tests of the S3 store against a real server, with and without injected faults.
@NullMarked
package dev.quorate.tests.local.store;

import org.jspecify.annotations.NullMarked;
