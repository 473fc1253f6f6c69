/// Checks whether this machine can run Quorate and etcd.
@NullMarked
package dev.quorate.app.doctor;

import org.jspecify.annotations.NullMarked;
