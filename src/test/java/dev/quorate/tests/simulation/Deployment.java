package dev.quorate.tests.simulation;

import dev.quorate.backup.store.BackupStore;
import dev.quorate.certs.SigningKey;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.claim.SettingsConfirmation;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.simulation.MemberImage;
import dev.quorate.manager.simulation.ModelOwner;
import dev.quorate.manager.simulation.ModelSite;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.statefulset.RestoreAnnotation;
import dev.quorate.tests.local.gameday.Application;
import dev.quorate.tests.local.gameday.GameDay;
import dev.quorate.tests.local.gameday.Manager;
import dev.quorate.tests.local.gameday.Scenario;
import dev.quorate.tests.local.gameday.Site;
import dev.quorate.tests.support.Directories;

import java.io.Closeable;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/// Five model hosts, a manager with a real state directory, a real backup store and a client.
final class Deployment implements Site, AutoCloseable {
    static final String CLUSTER = "prod";

    /// Stands for [#root] in expected output, and has its length.
    static final String SHOWN_ROOT = "/var/lib/quorate";

    static final String POD_KEY = "signing-key.pem";
    private static final String ESCROWED_STATE = "escrowed";

    /// Restores check for several hundred MiB, although the model's files are tiny.
    private static final long MEMORY_BYTES_MIN = 4L << 30;

    final Path root;
    final ModelSite site;
    final SplittableRandom random;
    final ModelTls tls;
    final StoreAudit storeAudit;
    final EtcdVersion version;

    /// The member of each probe that had to wait for its whole timeout.
    final List<MemberId> probesWithoutQuorum = new ArrayList<>();

    final ModelManager manager = new ModelManager(this, false);

    /// The machine of a manager that was replaced.
    final ModelManager deposed = new ModelManager(this, true);

    final ModelApplication application = new ModelApplication(this);
    final ModelTransactions transactions = new ModelTransactions();
    final ModelKeys keys = new ModelKeys(this);

    private final UnaryOperator<String> yaml;
    private boolean wiped;
    private InstallationKind installation = InstallationKind.OTHER;

    /// Present if Quorate has not created the cluster.
    Optional<ModelOwner> owner = Optional.empty();

    /// The last restore of the owner's StatefulSet.
    Optional<RestoreAnnotation> annotation = Optional.empty();

    /// The StatefulSet's generation when each replacement had stopped it.
    final Map<Incarnation, Long> stoppedGenerations = new HashMap<>();

    /// The host whose member reports another HashKV than its data has, or 0.
    int wrongHashOn;

    /// Whether that member's HashKV is already wrong.
    BooleanSupplier hashIsWrong = () -> true;

    /// What the members of an adopted cluster present to their peers; empty if that is unreadable.
    Optional<X509Certificate> peerCertificate = Optional.empty();

    boolean authEnabled;
    boolean starved;
    boolean hashTimesOut;
    boolean restoreToolLosesKey;

    /// Whether a [TimedDaemon] runs, which the manager does not know.
    boolean timedDaemon;

    Damage copiedData = (_, _) -> {};

    /// Changes what the manager sees of a responding member.
    BiFunction<Integer, EndpointProbe, EndpointProbe> probes = (_, probe) -> probe;

    /// Changes the data that a member sends as a snapshot.
    SnapshotSender snapshots = (_, member) -> member;

    boolean etcdInstalled = true;

    StoreWrapper stores = (store, _, _) -> store;

    /// Stands between a process and a store that it has opened.
    interface StoreWrapper {
        /// @param deposed whether the process runs on the machine [#deposed]
        BackupStore wrap(BackupStore store, StoreAddress address, boolean deposed);
    }

    /// Runs for each snapshot that a member sends.
    interface SnapshotSender {
        MemberImage send(int host, MemberImage member) throws EtcdException;
    }

    /// Changes the files that were copied from a host.
    interface Damage {
        void damage(String host, Path member) throws IOException;
    }

    Deployment(long seed) throws IOException {
        this(seed, UnaryOperator.identity());
    }

    /// @param hosts changes the model's hosts
    Deployment(long seed, UnaryOperator<HostSpec> hosts) throws IOException {
        this(seed, hosts, UnaryOperator.identity());
    }

    /// @param yaml changes the spec, for both the model and Quorate
    Deployment(long seed, UnaryOperator<HostSpec> hosts, UnaryOperator<String> yaml)
            throws IOException {
        this(seed, fastestDirectory(), (_, host) -> hosts.apply(host), yaml);
    }

    /// Returns a deployment with the hosts that `cluster create --local` chooses.
    static Deployment forLocalOption() throws IOException {
        // A data directory must not be below /dev.
        return new Deployment(1, "/tmp", Deployment::asChosenLocally, UnaryOperator.identity());
    }

    private static String fastestDirectory() {
        Path memory = Path.of("/dev/shm");
        boolean fits =
                Files.isWritable(memory) && memory.toFile().getUsableSpace() > MEMORY_BYTES_MIN;
        return fits ? memory.toString() : "/tmp";
    }

    private static HostSpec asChosenLocally(Path root, HostSpec host) {
        String name = host.name().replace("h", "local-");
        return new HostSpec(
                name,
                host.address(),
                "",
                true,
                host.clientPort() + 100,
                host.peerPort() + 100,
                root.resolve("home/data/prod").resolve(name));
    }

    /// @param hosts also receives [#root]
    private Deployment(
            long seed,
            String parent,
            BiFunction<Path, HostSpec, HostSpec> hosts,
            UnaryOperator<String> yaml)
            throws IOException {
        this.yaml = yaml;

        // The length of the path decides where the output is wrapped.
        String unique = parent + "/q" + UUID.randomUUID();
        root =
                Files.createDirectory(
                        Path.of(unique.substring(0, SHOWN_ROOT.length())),
                        DurableFiles.OWNER_DIRECTORY);
        random = new SplittableRandom(seed);
        ManagedSpec spec =
                (ManagedSpec) new SpecReader(store()).readStored("spec", spec()).orThrow();
        site =
                new ModelSite(
                        seed,
                        spec.withHosts(
                                spec.hosts().stream()
                                        .map(host -> hosts.apply(root, host))
                                        .toList()));
        version = spec.version();
        tls = new ModelTls(site);
        storeAudit = new StoreAudit(site);
    }

    /// Returns a deployment whose cluster an owner has installed.
    static Deployment installed(long seed, InstallationKind kind) throws IOException {
        var deployment = new Deployment(seed, AdoptedStory::withOwnAddress);
        var _ = deployment.install(kind);
        return deployment;
    }

    /// Lets an owner install three members. Node 2 is the leader.
    ModelOwner install(InstallationKind kind) {
        ModelOwner installer = site.install(kind, 3);
        installer.moveLeader(2);
        installation = kind;
        owner = Optional.of(installer);
        return installer;
    }

    /// Returns a spec to which more keys of `spec` can be appended.
    ///
    /// @param hosts the number of nodes in it
    String adoptedSpec(InstallationKind kind, int hosts) {
        List<String> endpoints =
                IntStream.rangeClosed(1, 3)
                        .mapToObj(node ->
                                "\"https://192.0.2.%d:%d\"".formatted(node, endpoint(node).port()))
                        .toList();
        List<String> nodes =
                IntStream.rangeClosed(1, hosts)
                        .mapToObj(node ->
                                "{name: h%1$d, address: 192.0.2.%1$d, ssh: {host: 127.0.0.%1$d, port: 1}}"
                                        .formatted(node))
                        .toList();
        boolean pods = kind == InstallationKind.STATEFULSET;
        String spec =
                """
                apiVersion: quorate.dev/v1
                kind: EtcdCluster
                metadata: {name: prod}
                spec:
                  external: {endpoints: %s, installation: %s%s}
                """
                        .formatted(
                                endpoints,
                                kind.label(),
                                pods
                                        ? ", statefulSet: {namespace: db, name: etcd, image:"
                                                + " quorate}"
                                        : "");
        return pods || hosts == 0 ? spec : spec + "  hosts: %s\n".formatted(nodes);
    }

    /// Registers an adopted cluster directly, because `cluster adopt` discovers the nodes over SSH.
    void adopt(ModelManager adopter, String spec) throws IOException {
        var registry =
                new ClusterRegistry(
                        ManagerState.open(adopter.stateRoot()),
                        new ModelPorts(this, "adopt").ports().connector(),
                        random);
        registry.adopt(
                        (AdoptedSpec) new SpecReader(store()).readStored("spec", spec).orThrow(),
                        Map.of(),
                        Optional.empty(),
                        Optional.empty(),
                        SettingsConfirmation.NONE)
                .close();
    }

    @Override
    public boolean adopted() {
        return owner.isPresent();
    }

    boolean hasPods() {
        return installation == InstallationKind.STATEFULSET;
    }

    /// The manager of a StatefulSet is a pod, which gets its spec and its key at each start.
    @Override
    public void register(Manager ignored, Path spec) throws IOException, InterruptedException {
        if (hasPods()) {
            SigningKey.create().save(root.resolve(POD_KEY));
            manager.register(spec, root.resolve(POD_KEY)).expect(0);
        } else if (adopted()) {
            adopt(manager, Files.readString(spec));
            manager.copyState(root.resolve(ESCROWED_STATE));
        } else {
            Site.super.register(manager, spec);
        }
    }

    /// Replaces the manager of an adopted cluster with one that knows nothing of any restore: a new
    /// pod, or a machine with the state that the escrow has.
    void replaceManager() throws IOException {
        manager.log("the manager loses its state");
        if (hasPods()) {
            manager.loseState();
            manager.register(root.resolve("prod.yaml"), root.resolve(POD_KEY)).expect(0);
        } else {
            manager.rollBackState(root.resolve(ESCROWED_STATE));
        }
    }

    /// Creates the cluster, takes its first backup, and starts the client.
    GameDay create(Scenario scenario) throws Exception {
        return new GameDay(scenario, this, manager, root);
    }

    Path home() {
        return root.resolve("home");
    }

    Path store() {
        return root.resolve("store");
    }

    /// Unmounts the backup store, and returns the action that mounts it again.
    Closeable unmountStore() throws IOException {
        Path offline = Files.move(store(), root.resolve("unmounted"));
        return () -> Files.move(offline, store());
    }

    /// Makes every request of the manager time out, and returns the action that ends that.
    Closeable starveManager() {
        starved = true;
        List<Runnable> repairs = HOSTS.stream().map(site::cutFromManager).toList();
        return () -> {
            starved = false;
            repairs.forEach(Runnable::run);
        };
    }

    List<Integer> serving() {
        return HOSTS.stream().filter(site::serves).toList();
    }

    void pass(int seconds) {
        site.pass(Duration.ofSeconds(seconds));
    }

    /// Saves the transcript of a failed run, and returns the first line of the failure and the
    /// file.
    String saveFailure(String name, Scenario scenario, Throwable failed) throws IOException {
        var trace = new StringWriter();
        failed.printStackTrace(new PrintWriter(trace));
        Path file = Files.createDirectories(Path.of("target/gamedays")).resolve(name + ".txt");
        Files.writeString(
                file, "%s\n%s\n== FAILED\n%s".formatted(scenario, manager.transcript(), trace));
        return "%s; see %s".formatted(failed.toString().lines().findFirst().orElseThrow(), file);
    }

    /// The ports are never opened, and the data directories are never created.
    @Override
    public String spec() {
        if (adopted()) {
            return adoptedSpec(installation, 3);
        }
        return yaml.apply(
                new Site.Local(
                                Path.of(System.getProperty("java.io.tmpdir"))
                                        .resolve(root.getFileName())
                                        .resolve("data"),
                                IntStream.range(0, 2 * HOSTS.size())
                                        .mapToObj(i -> 2401 + i)
                                        .toList())
                        .spec());
    }

    @Override
    public Endpoint endpoint(int host) {
        return new Endpoint("127.0.0.1", 2399 + 2 * host);
    }

    @Override
    public boolean hasData(int host) {
        return site.applied(host).isPresent();
    }

    @Override
    public void wipe(int host, boolean whole) {
        wiped = true;
        site.wipe(host, whole);
    }

    boolean lostNoData() {
        return !wiped;
    }

    @Override
    public boolean lose(int host) {
        wipe(host, true);
        return false;
    }

    @Override
    public Path cutPower(int host) throws IOException {
        site.kill(host);
        Path data = root.resolve("survivor");
        MemberFiles.write(
                site.logged(host, Optional.empty()).orElseThrow(), data.resolve("member"));
        return data;
    }

    @Override
    public Application connect(Path certificate) {
        application.start();
        return application;
    }

    @Override
    public void close() throws IOException {
        site.close();
        Directories.delete(root);
    }
}
