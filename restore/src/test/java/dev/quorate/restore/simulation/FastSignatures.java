package dev.quorate.restore.simulation;

import java.io.ByteArrayOutputStream;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.PublicKey;
import java.security.Security;
import java.security.Signature;
import java.security.SignatureException;
import java.security.SignatureSpi;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/// A fast, insecure replacement for Ed25519, which would otherwise dominate the run time. Each key
/// makes one real signature as its identity. Later signatures are a digest of that identity and the
/// content.
final class FastSignatures extends Provider implements AutoCloseable {
    private static final long serialVersionUID = 1;
    private static final String ALGORITHM = "Ed25519";
    private static final Provider REAL = Security.getProvider("SunEC");
    private static final byte[] NAME = {1};

    /// The identity signatures, by private key and, once verified, by public key.
    private final transient Map<Object, byte[]> names = new ConcurrentHashMap<>();

    FastSignatures() {
        super("simulated signatures", "1", "insecure Ed25519 stub");
        putService(
                new Service(
                        this, "Signature", ALGORITHM, Spi.class.getName(), List.of(), Map.of()) {
                    @Override
                    public Object newInstance(Object parameter) {
                        return new Spi(names);
                    }
                });
        Security.insertProviderAt(this, 1);
    }

    @Override
    public void close() {
        Security.removeProvider(getName());
    }

    private static final class Spi extends SignatureSpi {
        private final Map<Object, byte[]> names;
        private final ByteArrayOutputStream content = new ByteArrayOutputStream();
        private Object key = "";

        private Spi(Map<Object, byte[]> names) {
            this.names = names;
        }

        @Override
        protected void engineInitVerify(PublicKey publicKey) {
            key = publicKey;
        }

        @Override
        protected void engineInitSign(PrivateKey privateKey) throws InvalidKeyException {
            key = privateKey;
            if (!names.containsKey(privateKey)) {
                names.put(privateKey, signedName(privateKey));
            }
        }

        private static byte[] signedName(PrivateKey privateKey) throws InvalidKeyException {
            try {
                var real = Signature.getInstance(ALGORITHM, REAL);
                real.initSign(privateKey);
                real.update(NAME);
                return real.sign();
            } catch (NoSuchAlgorithmException | SignatureException e) {
                throw new IllegalStateException(e);
            }
        }

        @Override
        protected void engineUpdate(byte one) {
            content.write(one);
        }

        @Override
        protected void engineUpdate(byte[] bytes, int offset, int length) {
            content.write(bytes, offset, length);
        }

        @Override
        protected byte[] engineSign() {
            return digest(Objects.requireNonNull(names.get(key)));
        }

        private byte[] digest(byte[] name) {
            try {
                var digest = MessageDigest.getInstance("SHA-512");
                digest.update(name);
                return digest.digest(content.toByteArray());
            } catch (NoSuchAlgorithmException e) {
                throw new IllegalStateException(e);
            }
        }

        @Override
        protected boolean engineVerify(byte[] signature) {
            var name = names.computeIfAbsent(key, _ -> nameOf((PublicKey) key));
            return Arrays.equals(digest(name), signature);
        }

        /// Finds the identity signature for a public key. A key that has signed nothing has none.
        private byte[] nameOf(PublicKey publicKey) {
            return names.entrySet().stream()
                    .filter(entry -> entry.getKey() instanceof PrivateKey)
                    .map(Map.Entry::getValue)
                    .filter(name -> verifies(publicKey, name))
                    .findFirst()
                    .orElse(NAME);
        }

        private static boolean verifies(PublicKey publicKey, byte[] name) {
            try {
                var real = Signature.getInstance(ALGORITHM, REAL);
                real.initVerify(publicKey);
                real.update(NAME);
                return real.verify(name);
            } catch (GeneralSecurityException e) {
                return false;
            }
        }

        @Override
        @Deprecated
        protected void engineSetParameter(String name, Object value) {
            throw new UnsupportedOperationException(name);
        }

        @Override
        @Deprecated
        protected Object engineGetParameter(String name) {
            throw new UnsupportedOperationException(name);
        }
    }
}
