/// Describes etcd releases: their binaries, platforms, sources and pinned digests.
@NullMarked
package dev.quorate.manager.release;

import org.jspecify.annotations.NullMarked;
