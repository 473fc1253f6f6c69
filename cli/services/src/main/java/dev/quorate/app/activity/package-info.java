/// Records each cluster's writes, size, latencies and backup results over time, and answers the
/// dashboard's queries about them.
@NullMarked
package dev.quorate.app.activity;

import org.jspecify.annotations.NullMarked;
