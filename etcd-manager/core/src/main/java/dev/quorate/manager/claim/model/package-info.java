/// The claims and settings versions by which hosts and stores tell the current manager from an
/// earlier one.
@NullMarked
package dev.quorate.manager.claim.model;

import org.jspecify.annotations.NullMarked;
