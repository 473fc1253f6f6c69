package dev.quorate.certs;

import java.math.BigInteger;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;

/// Generates and formats certificate serial numbers. They are 128 random bits, so issued serials
/// need not be tracked.
public final class SerialNumbers {
    private static final int BITS = 128;

    private SerialNumbers() {}

    /// Returns the serial as 32 hexadecimal digits, or more if another tool issued a longer one.
    public static String of(X509Certificate certificate) {
        return "%032x".formatted(certificate.getSerialNumber());
    }

    static BigInteger random(SecureRandom random) {
        // RFC 5280 requires a positive serial. Zero is as unlikely as a collision.
        return new BigInteger(BITS, random).max(BigInteger.ONE);
    }
}
