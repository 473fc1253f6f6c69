/// Application services that inspect, issue and renew certificates.
@NullMarked
package dev.quorate.app.certs;

import org.jspecify.annotations.NullMarked;
