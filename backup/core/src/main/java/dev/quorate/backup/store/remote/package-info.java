/// The parts that the stores on object storage services share: uploads in parts, listings, proxies
/// and the server's clock.
@NullMarked
package dev.quorate.backup.store.remote;

import org.jspecify.annotations.NullMarked;
