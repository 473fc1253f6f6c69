package dev.quorate.tests.local.restores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Checkout;
import dev.quorate.app.wiring.Ports;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.DatedBytes;
import dev.quorate.backup.store.ForwardingStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.tests.support.AdoptedRelease;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.hosts.Workstation;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;

/// Compares the text, the JSON and the store requests of the commands that read a history with the
/// files in `src/test/restores`. The data is that of release 0.2.0, which never changes. To rewrite
/// the files, run `src/test/run RestoreTranscriptsIT -Dformat=apply`.
class RestoreTranscriptsIT {
    private static final String WRITTEN_IN = "/tmp/quorate-fixture";
    private static final Instant NOW = Instant.parse("2027-01-04T22:30:00Z");

    private final Map<String, Integer> requests = new ConcurrentSkipListMap<>();
    @TempDir private Path directory;

    @BeforeEach
    void unpack() {
        Workstation.withoutTools(directory)
                .succeed(
                        "tar -xpf '%s'; sed -i \"s|%s|$PWD|g\" state/clusters/*/{cluster.yaml,journal/*,records/*.json}"
                                .formatted(
                                        Checkout.file("src/test/compatibility/0.2.0.tar.gz"),
                                        WRITTEN_IN));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    plan-time      | 0 | restore plan -c prod --to-time 2027-01-04T22:26:29Z
                    plan-deletion  | 0 | restore plan -c prod --before-delete /app/a
                    plan-refused   | 8 | restore plan -c prod --to-revision 99
                    dry-run-file   | 0 | restore run -c prod --latest --to-file DIR/new.db --dry-run
                    dry-run-new    | 0 | restore run -c prod --latest --as new --local 1 --dry-run
                    dry-run-place  | 0 | restore run -c prod --latest --in-place --dry-run
                    drill          | 0 | dr drill -c prod --to-revision 1000000005
                    keys           | 0 | restore keys -c prod --to-revision 1000000005 --prefix /app/
                    log            | 3 | backup log -c prod --prefix /app/
                    """)
    void printsAndRequestsWhatItDidBefore(String name, int exitCode, String command)
            throws IOException {
        String transcript =
                transcript(command, exitCode) + "\n" + transcript(command + " -o json", exitCode);

        Path file = Checkout.file("src/test/restores/" + name + ".txt");
        if ("apply".equals(System.getProperty("format"))) {
            Files.writeString(file, transcript);
        }
        assertThat(transcript).isEqualTo(Files.readString(file));
    }

    private String transcript(String command, int exitCode) throws IOException {
        requests.clear();
        InstantSource clock =
                InstantSource.offset(InstantSource.system(), Duration.between(Instant.now(), NOW));
        var cli =
                new InProcessCli(
                        directory.resolve("state"),
                        clock,
                        Map.of(
                                "QUORATE_IDENTITY",
                                directory + "/identity",
                                "QUORATE_ETCD_BIN",
                                AdoptedRelease.binaries().directory().toString()));
        String[] arguments = command.replace("DIR", directory.toString()).split(" ");
        CommandRun run =
                cli.execute(null, variables -> counting(Ports.system(variables, clock)), arguments)
                        .expect(exitCode);
        String output = (run.err() + run.out()).replace(directory.toString(), "DIR");
        return "$ quorate %s\n%sStore requests: %s\n"
                .formatted(command, withoutMeasurements(command, output), requests);
    }

    /// Hides what differs between two runs: ports, member IDs and measured times. Of an estimate,
    /// only the time of planning is measured.
    private static String withoutMeasurements(String command, String output) {
        String stable =
                output.replaceAll("(?m)^ *….*\\n", "")
                        .replaceAll(
                                "(?<kept>local-1\\S*\\s+|\"after\" : \")https://127.0.0.1:\\d+",
                                "${kept}ENDPOINT")
                        .replaceAll("\\(ID \\p{XDigit}+\\)", "(ID ID)");
        if (command.startsWith("dr drill")) {
            return stable.replaceAll("(?<kept>\"at\" : )\\S+", "${kept}TIME,")
                    .replaceAll("(?<= )\\d+(\\.\\d+m?s?|m?s|m \\d+s)\\b(?!\\.\\d)", "T");
        }
        return stable.replaceAll("(?<kept>Estimate +).*\\(plan [^,]+", "${kept}T (plan T")
                .replaceAll("(?<kept>\"(plan|total|estimateSeconds)\" : )[\\d.]+", "${kept}T");
    }

    private Ports counting(Ports system) {
        return new Ports(
                system.connector(),
                system.state(),
                system.installations(),
                (address, settings) -> new CountingStore(system.stores().open(address, settings)),
                system.installer(),
                system.restoreTool(),
                system.processor(),
                system.etcdChecks(),
                system.ids());
    }

    private final class CountingStore extends ForwardingStore {
        CountingStore(BackupStore store) {
            super(store);
        }

        @Override
        public InputStream open(ObjectKey key, long offset) throws IOException {
            requests.merge("get", 1, Integer::sum);
            return super.open(key, offset);
        }

        @Override
        public DatedBytes readDated(ObjectKey key, long offset, int length) throws IOException {
            requests.merge("get", 1, Integer::sum);
            return super.readDated(key, offset, length);
        }

        @Override
        public Stream<StoredObject> list(String folder) throws IOException {
            requests.merge("list", 1, Integer::sum);
            return super.list(folder);
        }

        @Override
        public Optional<StoredObject> find(ObjectKey key) throws IOException {
            requests.merge("head", 1, Integer::sum);
            return super.find(key);
        }
    }
}
