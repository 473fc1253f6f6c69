/// Certificate authorities, leaf certificates, signing keys and TLS handshake probes.
@NullMarked
package dev.quorate.certs;

import org.jspecify.annotations.NullMarked;
