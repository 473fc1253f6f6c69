/// Login links, browser sessions and API tokens for the daemon's dashboard and API.
@NullMarked
package dev.quorate.app.access;

import org.jspecify.annotations.NullMarked;
