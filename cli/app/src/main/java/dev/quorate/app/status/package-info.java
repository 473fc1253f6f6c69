/// Computes cluster status: conditions, health and RPO.
@NullMarked
package dev.quorate.app.status;

import org.jspecify.annotations.NullMarked;
