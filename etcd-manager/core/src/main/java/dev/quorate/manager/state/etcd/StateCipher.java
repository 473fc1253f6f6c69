package dev.quorate.manager.state.etcd;

import java.io.IOException;

/// Encrypts the files that are stored in etcd, and authenticates all values.
public interface StateCipher {
    byte[] encrypt(byte[] plain) throws IOException;

    /// @throws dev.quorate.OperatorException if the data was encrypted with another key
    byte[] decrypt(byte[] encrypted) throws IOException;

    /// Returns an HMAC-SHA256 with a key that is derived from the secret identity.
    byte[] mac(byte[] message);
}
