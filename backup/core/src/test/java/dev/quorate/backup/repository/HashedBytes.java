package dev.quorate.backup.repository;

import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.MessageDigestSpi;
import java.security.Provider;
import java.security.Security;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/// Counts the bytes that this thread, and the threads that it starts, pass to SHA-256.
final class HashedBytes extends Provider implements AutoCloseable {
    private static final long serialVersionUID = 1;
    private static final InheritableThreadLocal<AtomicLong> COUNT = new InheritableThreadLocal<>();

    HashedBytes() {
        super("HashedBytes", "1", "counts hashed bytes");
        putService(
                new Service(
                        this,
                        "MessageDigest",
                        "SHA-256",
                        Counting.class.getName(),
                        List.of(),
                        Map.of()) {
                    @Override
                    public Object newInstance(Object parameter) {
                        try {
                            return new Counting(MessageDigest.getInstance("SHA-256", "SUN"));
                        } catch (GeneralSecurityException e) {
                            throw new IllegalStateException(e);
                        }
                    }
                });
        COUNT.set(new AtomicLong());
        Security.insertProviderAt(this, 1);
    }

    long count() {
        return COUNT.get().get();
    }

    @Override
    public void close() {
        Security.removeProvider(getName());
        COUNT.remove();
    }

    private static final class Counting extends MessageDigestSpi implements Cloneable {
        private final MessageDigest digest;

        Counting(MessageDigest digest) {
            this.digest = digest;
        }

        @Override
        protected void engineUpdate(byte input) {
            engineUpdate(new byte[] {input}, 0, 1);
        }

        @Override
        protected void engineUpdate(byte[] input, int offset, int length) {
            var count = COUNT.get();
            if (count != null) {
                count.addAndGet(length);
            }
            digest.update(input, offset, length);
        }

        @Override
        protected byte[] engineDigest() {
            return digest.digest();
        }

        @Override
        protected void engineReset() {
            digest.reset();
        }

        @Override
        public Object clone() throws CloneNotSupportedException {
            return new Counting((MessageDigest) digest.clone());
        }
    }
}
