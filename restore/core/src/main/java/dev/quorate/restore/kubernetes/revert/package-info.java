/// Reverts a window of changes to Kubernetes objects, field by field.
@NullMarked
package dev.quorate.restore.kubernetes.revert;

import org.jspecify.annotations.NullMarked;
