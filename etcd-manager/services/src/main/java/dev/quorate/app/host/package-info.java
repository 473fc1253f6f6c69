/// Checks servers, records their SSH host keys, and copies etcd from them.
@NullMarked
package dev.quorate.app.host;

import org.jspecify.annotations.NullMarked;
