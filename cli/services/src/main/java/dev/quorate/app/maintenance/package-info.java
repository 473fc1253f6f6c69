/// Application services that defragment and load test clusters.
@NullMarked
package dev.quorate.app.maintenance;

import org.jspecify.annotations.NullMarked;
