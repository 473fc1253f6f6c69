/// Finds deleted Kubernetes objects in the backups, and re-creates them through the API server.
@NullMarked
package dev.quorate.restore.kubernetes;

import org.jspecify.annotations.NullMarked;
