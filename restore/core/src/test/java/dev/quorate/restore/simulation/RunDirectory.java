package dev.quorate.restore.simulation;

import dev.quorate.io.DurableFiles;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.PortPair;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.directory.ManagerState;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;

/// The manager's state directory for one run, copied from a template with one cluster.
final class RunDirectory implements AutoCloseable {
    static final String CLUSTER = "c";

    private final World world;
    private final Path root;
    private final ManagerState stateDirectory;

    private RunDirectory(World world, Path root) throws IOException {
        this.world = world;
        this.root = root;
        this.stateDirectory = ManagerState.open(root);
    }

    /// Creates the template for [#copy].
    static void prepare(Path template) throws IOException {
        var stateDirectory = ManagerState.open(template);
        new ClusterRegistry(
                        stateDirectory,
                        ClusterConnector.system(() -> World.START_TIME),
                        new Random(0))
                .prepare(spec(CLUSTER), "", Optional.empty())
                .close();
        var cluster = stateDirectory.cluster(CLUSTER).orElseThrow();
        cluster.write(cluster.record().in(State.ACTIVE));
    }

    static RunDirectory copy(Path template, World world) throws IOException {
        var root = Files.createTempDirectory(template.getParent(), "run");
        try (var files = Files.walk(template)) {
            for (var file : files.skip(1).toList()) {
                Files.copy(
                        file,
                        root.resolve(template.relativize(file).toString()),
                        StandardCopyOption.COPY_ATTRIBUTES,
                        LinkOption.NOFOLLOW_LINKS);
            }
        }
        return new RunDirectory(world, root);
    }

    static ManagedSpec spec(String name) throws IOException {
        return new LocalClusterSpec((_, _) -> List.of(new PortPair(20_001, 20_002)), Set.of())
                .create(name, 1, EtcdVersion.parse(World.VERSION), Path.of("/var/lib/sim", name));
    }

    ManagerState stateDirectory() {
        return stateDirectory;
    }

    Cluster open(String name, Machine machine) throws IOException {
        var cluster = stateDirectory.cluster(name).orElseThrow();
        var _ = cluster.locks();
        return new ClusterConnector(
                        _ -> new ModelEtcd(machine, _ -> {}), _ -> machine, new OneByOne(), world)
                .open(stateDirectory, cluster);
    }

    private record OneByOne() implements FanOut {
        @Override
        public <A, B> List<B> map(List<A> all, Function<A, B> question) {
            return all.stream().map(question).toList();
        }
    }

    /// Deletes the manager's local state for a cluster, except certificates and the spec.
    void loseLocalState(SourceCluster site) throws IOException {
        for (var known : List.of("records", "spool", "chains")) {
            DurableFiles.deleteTree(site.cluster().state().directory().resolve(known));
        }
        // Real commands take a lock first, which recreates the lock directory.
        var _ = site.cluster().state().locks();
    }

    /// Corrupts a spooled segment.
    ///
    /// @param size selects the segment
    static void corruptSpool(SourceCluster site, int size) throws IOException {
        var spool = site.cluster().state().directory().resolve("spool");
        if (!Files.isDirectory(spool)) {
            return;
        }
        try (var files = Files.walk(spool)) {
            var segments =
                    files.filter(file -> file.toString().endsWith(".qlog.zst")).sorted().toList();
            if (!segments.isEmpty()) {
                var file = segments.get(size % segments.size());
                Files.write(file, World.corrupted(Files.readAllBytes(file)));
            }
        }
    }

    @Override
    public void close() throws IOException {
        DurableFiles.deleteTree(root);
    }
}
