/// Compares Kubernetes objects field by field, and finds the writer of a change.
@NullMarked
package dev.quorate.restore.kubernetes.fields;

import org.jspecify.annotations.NullMarked;
