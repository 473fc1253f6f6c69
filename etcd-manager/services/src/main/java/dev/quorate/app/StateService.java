package dev.quorate.app;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.io.ChildProcesses;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.state.StateHeader;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StateMigration;
import dev.quorate.manager.state.etcd.EtcdStateSettings;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Moves Quorate's own state between files and etcd.
public final class StateService {
    private static final String FILE = StateHeader.FILE_SCHEME;

    private final Clusters clusters;
    private final Map<String, String> variables;

    public StateService(Clusters clusters, Map<String, String> variables) {
        this.clusters = clusters;
        this.variables = variables;
    }

    /// The plan or result of `state migrate`.
    public record Migration(
            String from,
            String to,
            List<String> clusters,
            boolean changed,
            List<String> warnings) {}

    /// @param change false to only check that the state can be moved
    public Migration migrate(String url, boolean change, Caller caller) throws IOException {
        var configured = variables.getOrDefault(EtcdStateSettings.URL, "");
        var from = configured.isEmpty() ? FILE + clusters.stateRoot() : etcdUrl(configured);
        var to = target(url, from);
        var connections = new ArrayList<SharedStates>();
        // Each connection starts without local copies, so that its files come from etcd.
        var scratch =
                ScratchDirectory.at(ManagerState.open(clusters.stateRoot()).scratch()).newFile();
        try (var _ = deleteOnExit(scratch);
                Closeable _ = () -> connections.forEach(SharedStates::close)) {
            var source = open(from, scratch.resolve("source"), connections);
            var migration =
                    new StateMigration(
                            source, from, open(to, scratch.resolve("target"), connections), to);
            var warnings = migration.check();
            if (change) {
                migration.run(
                        () -> open(to, scratch.resolve("check"), connections).stateStore(),
                        caller.user());
                if (from.startsWith(FILE)) {
                    StateMigration.replaceWithCopies(clusters.managerState(to));
                }
            }
            return new Migration(from, to, source.clusters(), change, warnings);
        }
    }

    /// Arranges that a directory of copies is deleted when this process ends. The copies include
    /// decrypted keys. A shell outside this process group deletes them when its input closes, which
    /// SIGKILL also causes. After a power failure, [ScratchDirectory] does.
    private static Closeable deleteOnExit(Path directory) throws IOException {
        var script = "trap '' TERM; read -r _; rm -rf -- \"$0\"";
        var input =
                ChildProcesses.startDetached(
                                new ProcessBuilder(
                                        "setsid", "sh", "-c", script, directory.toString()))
                        .getOutputStream();
        return () -> {
            try (input) {
                DurableFiles.deleteTree(directory);
            }
        };
    }

    private String target(String url, String from) {
        if (!url.matches("etcd(\\+http)?://.*|file:///.+")) {
            throw invalid("--to is not an etcd:// URL or a file:// URL with an absolute path");
        }
        var to =
                url.startsWith(FILE)
                        ? FILE + Path.of(url.substring(FILE.length())).normalize()
                        : etcdUrl(url);
        if (to.startsWith(FILE) && from.startsWith(FILE)) {
            throw invalid("cannot migrate from files to files: QUORATE_STATE is not set");
        }
        if (to.equals(from)) {
            throw ErrorCode.CONFIG_INVALID.error(
                    "QUORATE_STATE already names " + to,
                    Remedy.shell("unset QUORATE_STATE")
                            .comment("to move the state from " + clusters.stateRoot()));
        }
        return to;
    }

    private String etcdUrl(String url) {
        return EtcdStateSettings.parse(url, variables).url();
    }

    private static OperatorException invalid(String problem) {
        return EtcdStateSettings.invalid(
                problem,
                Remedy.check(
                        "use --to etcd://HOST:PORT/PREFIX, or set QUORATE_STATE and use --to"
                                + " file:///DIR"));
    }

    private ManagerState open(String url, Path copies, List<SharedStates> connections)
            throws IOException {
        if (url.startsWith(FILE)) {
            return ManagerState.open(Path.of(url.substring(FILE.length())));
        }
        connections.add(clusters.newConnections());
        return connections.getLast().open(url, variables, copies);
    }
}
