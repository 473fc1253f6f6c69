/// Finds, downloads, builds or imports etcd binaries, and caches them.
@NullMarked
package dev.quorate.manager.release.install;

import org.jspecify.annotations.NullMarked;
