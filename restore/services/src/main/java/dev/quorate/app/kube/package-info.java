/// Application services that read backups as Kubernetes objects.
@NullMarked
package dev.quorate.app.kube;

import org.jspecify.annotations.NullMarked;
