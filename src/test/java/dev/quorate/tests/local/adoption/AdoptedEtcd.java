package dev.quorate.tests.local.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Directories;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RunningCommand;
import dev.quorate.tests.support.UnmanagedEtcd;

import org.awaitility.Awaitility;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.Predicate;

/// An etcd cluster that is adopted as `prod`, with a directory store.
public final class AdoptedEtcd {
    private static final JsonMapper JSON = new JsonMapper();

    private final Quorate quorate;
    private final UnmanagedEtcd etcd;
    private final Path directory;
    private final int metricsPort = TestPorts.free();

    /// Adopts the cluster through its first member only, and makes the archiver flush every second.
    public AdoptedEtcd(Quorate quorate, UnmanagedEtcd etcd, Path directory, String... options)
            throws IOException {
        this(directory, quorate, etcd);
        var flags = new ArrayList<>(etcd.adoptFlags());
        flags.set(0, "--endpoints=" + etcd.urls().getFirst());
        quorate.succeed(adopt(flags, Files.createDirectories(directory.resolve("store")), options));
        if (List.of(options).contains("--trust")) {
            // The settings below are inherited.
            return;
        }
        edit("flushEvery: 5s", "flushEvery: 1s");
        // A scheduled snapshot at the full hour would change the number of backups.
        edit("snapshots:\n", "snapshots:\n      enabled: false\n");
    }

    private AdoptedEtcd(Path directory, Quorate quorate, UnmanagedEtcd etcd) {
        this.quorate = quorate;
        this.etcd = etcd;
        this.directory = directory;
    }

    /// Returns a cluster that a daemon with `--spec` registers.
    static AdoptedEtcd ofPod(Quorate pod, UnmanagedEtcd etcd, Path directory) {
        return new AdoptedEtcd(directory, pod, etcd);
    }

    /// Copies the only member's data and the state directory to another machine, as a restore of a
    /// virtual machine does. The daemon must be stopped.
    AdoptedEtcd cloneTo(Quorate machine, UnmanagedEtcd other) throws Exception {
        copyData(etcd, other);
        assertThat(
                        new ProcessBuilder(
                                        "cp",
                                        "-aT",
                                        quorate.stateRoot().toString(),
                                        machine.stateRoot().toString())
                                .start()
                                .waitFor())
                .isZero();
        var spec = machine.stateRoot().resolve("clusters/prod/cluster.yaml");
        Files.writeString(
                spec,
                Files.readString(spec)
                        .replace(etcd.member(1).clientUrl(), other.member(1).clientUrl()));
        keepSettingsVersion(machine);
        return new AdoptedEtcd(directory, machine, other);
    }

    /// Replaces the data of the only member of `other`.
    static void copyData(UnmanagedEtcd etcd, UnmanagedEtcd other) throws Exception {
        etcd.member(1).stop();
        other.member(1).stop();
        Directories.delete(other.member(1).dataDirectory());
        Directories.copy(etcd.member(1).dataDirectory(), other.member(1).dataDirectory());
        for (var cluster : List.of(etcd, other)) {
            cluster.member(1).start();
            cluster.awaitReady();
        }
    }

    /// Waits until a lineage is restorable up to exactly this revision.
    void awaitArchived(long revision) {
        await(
                "revision " + revision + " in the store",
                this::window,
                window ->
                        window.path("items")
                                .findValuesAsString("lastRevision")
                                .contains(Long.toString(revision)));
    }

    List<String> conditions() {
        return status("-o", "json").json().path("conditions").findValuesAsString("reason");
    }

    static String[] adopt(List<String> flags, Path store, String... more) {
        var arguments =
                new ArrayList<>(
                        List.of("cluster", "adopt", "prod", "--yes", "--store", "file://" + store));
        arguments.addAll(flags);
        arguments.addAll(List.of(more));
        return arguments.toArray(String[]::new);
    }

    /// Changes the spec with `cluster apply`.
    void edit(String from, String to) throws IOException {
        var spec = Files.readString(quorate.stateRoot().resolve("clusters/prod/cluster.yaml"));
        assertThat(spec).contains(from);
        var copy = Files.writeString(directory.resolve("copy.yaml"), spec.replace(from, to));
        quorate.succeed(
                "cluster", "apply", "-c", "prod", "-f", copy.toString(), "--confirm", "prod");
    }

    /// Starts the daemon and waits until it archives.
    public RunningCommand startDaemon() throws IOException {
        var daemon = quorate.start("daemon", "run", "--listen", "127.0.0.1:" + metricsPort);
        await(
                "the archiver to stream",
                this::archiver,
                status -> status.path("state").asString().equals("streaming"));
        return daemon;
    }

    String metrics() throws IOException {
        return get("http://127.0.0.1:%d/metrics".formatted(metricsPort));
    }

    static String get(String url) throws IOException {
        try (var in = URI.create(url).toURL().openStream()) {
            return new String(in.readAllBytes(), UTF_8);
        }
    }

    private JsonNode archiver() {
        return quorate.run("backup", "status", "-c", "prod", "-o", "json")
                .json()
                .path("archive")
                .path("archiver");
    }

    CommandRun status(String... more) {
        var arguments = new ArrayList<>(List.of("cluster", "status", "prod"));
        arguments.addAll(List.of(more));
        return quorate.run(arguments.toArray(String[]::new));
    }

    String lineage() {
        return status("-o", "json").json().path("lineage").asString();
    }

    public JsonNode window() {
        return quorate.run("backup", "status", "-c", "prod", "-o", "json").json();
    }

    /// Writes a key and returns the revision.
    public long put(String key, String value) throws IOException, InterruptedException {
        return JSON.readTree(etcd.etcdctl("put", key, value, "-w", "json"))
                .path("header")
                .path("revision")
                .asLong();
    }

    /// Writes a new key, waits until it is archived, and checks that the latest point equals the
    /// live cluster.
    ///
    /// @return the key's revision
    public long assertArchivesWrites() throws IOException, InterruptedException {
        var key = "/k/" + UUID.randomUUID();
        long revision = put(key, "value");
        await(
                "revision " + revision + " in the store",
                () -> restored("--latest"),
                keys -> keys.containsKey(key));
        assertThat(restored("--latest")).isEqualTo(live());
        return revision;
    }

    /// Waits until status reports a lost history, and accepts that.
    void acceptLostHistory() {
        await(
                "the report of the loss",
                () -> status().err(),
                text -> text.contains("backup accept-loss"));
        assertThat(conditions()).contains("HistoryLost");
        quorate.succeed("backup", "accept-loss", "-c", "prod", "--confirm", "prod");
    }

    Map<String, String> live() throws IOException, InterruptedException {
        var keys = new TreeMap<String, String>();
        JSON.readTree(etcd.etcdctl("get", "", "--prefix", "-w", "json"))
                .path("kvs")
                .forEach(pair -> keys.put(decode(pair.path("key")), decode(pair.path("value"))));
        return keys;
    }

    /// Returns all keys at a restore target, or none if it cannot be restored.
    public Map<String, String> restored(String... target) throws IOException {
        var file = directory.resolve(UUID.randomUUID() + ".jsonl");
        var arguments =
                new ArrayList<>(
                        List.of(
                                "restore",
                                "keys",
                                "-c",
                                "prod",
                                "--prefix",
                                "",
                                "--to-file",
                                file.toString()));
        arguments.addAll(List.of(target));
        var keys = new TreeMap<String, String>();
        if (quorate.run(arguments.toArray(String[]::new)).exitCode() == 0) {
            Files.readAllLines(file).stream()
                    .map(JSON::readTree)
                    .forEach(item ->
                            keys.put(
                                    decode(item.path("keyBase64")),
                                    decode(item.path("valueBase64"))));
        }
        return keys;
    }

    private static String decode(JsonNode base64) {
        return new String(Base64.getDecoder().decode(base64.asString()), UTF_8);
    }

    public static <T> T await(String what, Callable<T> value, Predicate<T> condition) {
        return Awaitility.await(what)
                .atMost(Duration.ofMinutes(2))
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(300))
                .until(value, condition);
    }

    /// A real clone has an identical spec. The other port must not count as a newer one.
    private static void keepSettingsVersion(Quorate machine) throws IOException {
        ClaimState claims =
                new ClaimState(
                        ManagerState.open(machine.stateRoot()).cluster("prod").orElseThrow());
        Path file = machine.stateRoot().resolve("clusters/prod").resolve(StoredClusterState.CLAIM);
        String original = Files.readString(file);
        String digest = claims.recorded().digest();
        Files.writeString(file, original.replace(digest, claims.current().digest()));
    }
}
