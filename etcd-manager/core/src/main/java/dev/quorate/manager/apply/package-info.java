/// Executes planned steps on hosts and against etcd.
@NullMarked
package dev.quorate.manager.apply;

import org.jspecify.annotations.NullMarked;
