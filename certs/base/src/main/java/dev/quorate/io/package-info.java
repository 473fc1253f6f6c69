/// Durable file operations, file locks and digests, shared by all modules.
@NullMarked
package dev.quorate.io;

import org.jspecify.annotations.NullMarked;
