package dev.quorate.app.wiring;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.encryption.DecryptionException;
import dev.quorate.manager.state.etcd.EtcdStateSettings;
import dev.quorate.manager.state.etcd.StateCipher;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.UnaryOperator;

/// Encrypts and authenticates shared state with the age identity that all of its managers have.
record AgeCipher(String url, Path file, AgeIdentities identities, UnaryOperator<byte[]> hmac)
        implements StateCipher {
    static StateCipher of(String url, Map<String, String> variables) throws IOException {
        var variable = EtcdStateSettings.IDENTITY;
        var remedy =
                Remedy.check(
                                "set %s to the identity file that all managers of this state share"
                                        .formatted(variable))
                        .then(
                                Remedy.shell("age-keygen -o state.key")
                                        .comment("only for a new state"));
        var file =
                EtcdStateSettings.file(variables, variable)
                        .orElseThrow(() ->
                                EtcdStateSettings.invalid(
                                        "%s is not set; the state at %s needs an age identity"
                                                .formatted(variable, url),
                                        remedy));
        try {
            var identities = AgeIdentities.read(file);
            return new AgeCipher(url, file, identities, identities.hmac("quorate.dev/state/v1"));
        } catch (OperatorException invalid) {
            throw EtcdStateSettings.invalid(variable + ": " + invalid.problem(), remedy);
        }
    }

    @Override
    public byte[] mac(byte[] message) {
        return hmac.apply(message);
    }

    @Override
    public byte[] encrypt(byte[] plain) throws IOException {
        var encrypted = new ByteArrayOutputStream();
        try (var out = identities.recipients().encrypt(encrypted)) {
            out.write(plain);
        }
        return encrypted.toByteArray();
    }

    @Override
    public byte[] decrypt(byte[] encrypted) throws IOException {
        try (var in = identities.decrypt(new ByteArrayInputStream(encrypted))) {
            return in.readAllBytes();
        } catch (DecryptionException failed) {
            if (failed.reason() != DecryptionException.Reason.WRONG_IDENTITY) {
                throw failed;
            }
            throw ErrorCode.WRONG_IDENTITY.error(
                    "%s: %s cannot decrypt the state at %s"
                            .formatted(EtcdStateSettings.IDENTITY, file, url),
                    Remedy.check(
                            "set %s to the identity file that the other managers use"
                                    .formatted(EtcdStateSettings.IDENTITY)),
                    failed);
        }
    }
}
