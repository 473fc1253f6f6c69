package dev.quorate.tests.local.archive;

import dev.quorate.backup.archiver.ArchiveSettings;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.repository.CrashingStore;
import dev.quorate.backup.repository.Stores;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.manager.etcd.grpc.GrpcEtcd;
import dev.quorate.manager.etcd.grpc.GrpcWatchClient;
import dev.quorate.manager.spec.value.StoreAddress;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Runs an archiver in a child process, so that a test can kill it.
public final class ArchiverProgram {
    private static final String AS_DAEMON = "as-daemon";
    public static final String FLUSH_SECONDS = "flush-seconds";
    private static final String CALLS = "calls";

    /// The exit code of a process that was killed with SIGKILL.
    static final int KILLED = 137;

    private ArchiverProgram() {}

    /// Starts an archiver on the fixture's cluster and store. Output goes to `archiver.log`.
    static Process start(ArchiveFixture bench) throws IOException {
        return start(bench, List.of("-XX:TieredStopAtLevel=1"));
    }

    /// Starts an archiver that halts, as if killed, after the given number of store calls.
    static Process startToDieAfter(int calls, ArchiveFixture bench) throws IOException {
        return start(bench, List.of("-XX:TieredStopAtLevel=1", "-D%s=%d".formatted(CALLS, calls)));
    }

    /// Starts an archiver with the daemon's settings and JIT compilers, plus extra JVM options.
    public static Process startAsDaemon(ArchiveFixture bench, List<String> more)
            throws IOException {
        var options = new ArrayList<String>();
        options.addAll(List.of("-XX:+UseSerialGC", "-Xmx256m", "-XX:+ExitOnOutOfMemoryError"));
        options.add("-D" + AS_DAEMON + "=true");
        options.addAll(more);
        return start(bench, options);
    }

    private static Process start(ArchiveFixture bench, List<String> options) throws IOException {
        var tls = bench.cluster.tls();
        var key = bench.root.resolve("signing.pem");
        if (!key.toFile().exists()) {
            bench.key.save(key);
        }
        var command = new ArrayList<String>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(options);
        // Otherwise SLF4J picks logback, which by default logs every HTTP/2 frame.
        command.add("-Dslf4j.provider=org.slf4j.simple.SimpleServiceProvider");
        command.addAll(
                List.of(
                        "--enable-native-access=ALL-UNNAMED",
                        "-cp",
                        System.getProperty("java.class.path"),
                        ArchiverProgram.class.getName(),
                        bench.root.toString(),
                        bench.lineage.text(),
                        tls.caFile().orElseThrow().toString(),
                        tls.client().orElseThrow().certFile().toString(),
                        tls.client().orElseThrow().keyFile().toString()));
        bench.endpoints().forEach(endpoint -> command.add("" + endpoint.port()));
        return new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(
                        ProcessBuilder.Redirect.appendTo(
                                bench.root.resolve("archiver.log").toFile()))
                .start();
    }

    public static void main(String[] arguments) throws Exception {
        var endpoints = new ArrayList<Endpoint>();
        for (var port : List.of(arguments).subList(5, arguments.length)) {
            endpoints.add(new Endpoint("127.0.0.1", Integer.parseInt(port)));
        }
        var root = Path.of(arguments[0]);
        var tls =
                ClientCredentials.mutualTls(
                        Path.of(arguments[2]), Path.of(arguments[3]), Path.of(arguments[4]));
        var calls = Integer.getInteger(CALLS, Integer.MAX_VALUE);
        try (var store =
                        new CrashingStore(
                                Stores.open(new StoreAddress.Directory(root.resolve("store"))),
                                calls,
                                () -> Runtime.getRuntime().halt(KILLED));
                var etcd = new GrpcEtcd(tls);
                var changes = new GrpcWatchClient(tls)) {
            var side =
                    new ArchiverContext(
                            root,
                            SigningKey.load(root.resolve("signing.pem")),
                            store,
                            etcd,
                            changes,
                            new LineageId(arguments[1]),
                            () -> endpoints,
                            AgeRecipients.NONE);
            side.archiver(
                            "spool",
                            Boolean.getBoolean(AS_DAEMON) ? asDaemon() : ArchiveFixture.SETTINGS)
                    .run();
        }
    }

    private static ArchiveSettings asDaemon() {
        var settings = ArchiveSettings.DEFAULT;
        var seconds = Integer.getInteger(FLUSH_SECONDS);
        return seconds == null
                ? settings
                : settings.withFlush(Duration.ofSeconds(seconds), settings.flushBytes());
    }
}
