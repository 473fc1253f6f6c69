package dev.quorate.app;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.encryption.DecryptionException;
import dev.quorate.manager.state.StateHeader;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.etcd.EtcdStateSettings;
import dev.quorate.manager.state.etcd.EtcdStateStore;
import dev.quorate.manager.state.etcd.StateCipher;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/// The connections of one command to state stores in etcd, by URL.
final class SharedStates {
    private final Map<String, ManagerState> open = new HashMap<>();

    synchronized ManagerState open(String url, Map<String, String> variables, Path root)
            throws IOException {
        var state = open.get(url);
        if (state == null) {
            var settings = EtcdStateSettings.parse(url, variables);
            var store =
                    EtcdStateStore.open(settings, AgeCipher.of(settings.url(), variables), root);
            try {
                state = new ManagerState(root, store);
                requireNoOtherState(root, store);
            } catch (IOException | RuntimeException failed) {
                store.close();
                throw failed;
            }
            open.put(url, state);
        }
        return state;
    }

    /// Refuses a directory that manages its own clusters. The copies of shared files would replace
    /// the spec and keys of a cluster with the same name.
    private static void requireNoOtherState(Path root, StateStore store) throws IOException {
        var local = ManagerState.open(root);
        if (!local.clusters().isEmpty()
                && !managerUid(local.stateStore()).equals(managerUid(store))) {
            throw EtcdStateSettings.invalid(
                    "cannot use the state at %s: %s has its own clusters"
                            .formatted(store.location(""), root),
                    Remedy.check("set QUORATE_HOME to another directory")
                            .or(
                                    Remedy.shell("QUORATE_STATE= quorate state migrate")
                                            .with("--to", store.location(""))
                                            .comment("move these clusters to an unused prefix")));
        }
    }

    private static Optional<String> managerUid(StateStore store) throws IOException {
        return new StateRecord<>(store, StateHeader.KEY, StateHeader.class)
                .readEssential()
                .map(StateHeader::managerUid);
    }

    synchronized void close() {
        for (var state : open.values()) {
            state.stateStore().close();
        }
        open.clear();
    }

    private record AgeCipher(
            String url, Path file, AgeIdentities identities, UnaryOperator<byte[]> hmac)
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
                return new AgeCipher(
                        url, file, identities, identities.hmac("quorate.dev/state/v1"));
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
}
