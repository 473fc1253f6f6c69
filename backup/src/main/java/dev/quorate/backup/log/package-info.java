/// The change log in a repository: its segments, gaps and recovery window.
@NullMarked
package dev.quorate.backup.log;

import org.jspecify.annotations.NullMarked;
