/// Restores a cluster from its backups: plan, rebuild, install, verify.
@NullMarked
package dev.quorate.restore;

import org.jspecify.annotations.NullMarked;
