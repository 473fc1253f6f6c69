/// The cluster spec, which describes the desired state of a cluster.
@NullMarked
package dev.quorate.manager.spec;

import org.jspecify.annotations.NullMarked;
