package dev.quorate.tests.support;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.List;

import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;

/// A self-signed certificate for TLS test servers.
///
/// @param pemFile the certificate that clients must trust
/// @param context the server's TLS context
public record ServerCertificate(Path pemFile, SSLContext context) {
    private static final String ALIAS = "server";
    static final String PASSWORD = "only-in-tests";

    /// Creates a certificate.
    ///
    /// @param name the subject alternative name in keytool's format, for example `ip:127.0.0.1`
    public static ServerCertificate selfSigned(Path directory, String name)
            throws IOException, InterruptedException, GeneralSecurityException {
        var store = directory.resolve("server.p12");
        var pem = directory.resolve("server.pem");
        keytool(store, "-genkeypair", "-keyalg", "EC", "-dname", "CN=store", "-ext", "san=" + name);
        keytool(store, "-exportcert", "-rfc", "-file", pem.toString());
        return new ServerCertificate(pem, context(store));
    }

    /// Returns the PKCS#12 file with the certificate and its key.
    Path keyStore() {
        return pemFile.resolveSibling("server.p12");
    }

    private static void keytool(Path store, String... arguments)
            throws IOException, InterruptedException {
        var command = new ArrayList<String>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
        command.addAll(List.of(arguments));
        command.addAll(List.of("-alias", ALIAS, "-keystore", store.toString()));
        command.addAll(List.of("-storetype", "PKCS12", "-storepass", PASSWORD));
        var exit =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                        .start()
                        .waitFor();
        if (exit != 0) {
            throw new IllegalStateException("keytool exited with code " + exit);
        }
    }

    private static SSLContext context(Path store) throws IOException, GeneralSecurityException {
        var keys = KeyStore.getInstance("PKCS12");
        try (var in = Files.newInputStream(store)) {
            keys.load(in, PASSWORD.toCharArray());
        }
        var factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        factory.init(keys, PASSWORD.toCharArray());
        var context = SSLContext.getInstance("TLS");
        context.init(factory.getKeyManagers(), null, null);
        return context;
    }
}
