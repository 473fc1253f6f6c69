package dev.quorate.app;

import dev.quorate.Remedy;
import dev.quorate.manager.state.StateHeader;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.etcd.EtcdStateSettings;
import dev.quorate.manager.state.etcd.EtcdStateStore;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/// The connections of one command to state stores in etcd, by URL.
final class SharedStates {
    private final Map<String, ManagerState> open = new HashMap<>();
    private final Clusters.CipherPort ciphers;

    SharedStates(Clusters.CipherPort ciphers) {
        this.ciphers = ciphers;
    }

    synchronized ManagerState open(String url, Map<String, String> variables, Path root)
            throws IOException {
        var state = open.get(url);
        if (state == null) {
            var settings = EtcdStateSettings.parse(url, variables);
            var store =
                    EtcdStateStore.open(settings, ciphers.open(settings.url(), variables), root);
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
}
