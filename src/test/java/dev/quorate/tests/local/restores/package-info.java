/// End-to-end tests of restores and their verification.
@NullMarked
package dev.quorate.tests.local.restores;

import org.jspecify.annotations.NullMarked;
