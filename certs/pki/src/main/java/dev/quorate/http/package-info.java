/// Builds Quorate's HTTP clients, and decides which of them use a proxy.
@NullMarked
package dev.quorate.http;

import org.jspecify.annotations.NullMarked;
