package dev.quorate.tests.local.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.support.InProcessCli;

import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Tests that specs with unknown etcd flags are rejected. etcd would exit at startup.
class UnknownFlagIT {
    @TempDir private Path directory;

    private final int clientPort = TestPorts.free();
    private final int peerPort = TestPorts.free();

    @ParameterizedTest
    @CsvSource({
        "3.4.23, snapshot-cuont, did you mean snapshot-count?",
        "3.6.18, enable-v2, check the --help of etcd",
        "3.7.5, experimental-compact-hash-check-time, in etcd 3.7.5 the flag is named"
                + " compact-hash-check-time",
    })
    void createReportsFlagLocationAndCreatesNothing(String version, String flag, String remedy)
            throws IOException {
        var file = writeSpec(version, flag);
        var stateRoot = directory.resolve("home");

        for (var more : new String[] {"--yes", "--dry-run"}) {
            var created =
                    new InProcessCli(stateRoot)
                            .run("cluster", "create", "dev", "-f", file.toString(), more);

            assertThat(created.exitCode()).isEqualTo(2);
            assertThat(created.err())
                    .contains(
                            file + ":15:7: spec.etcd.flags." + flag,
                            "etcd %s has no flag %s".formatted(version, flag),
                            remedy);
            assertThat(stateRoot).doesNotExist();
        }
    }

    private Path writeSpec(String version, String flag) throws IOException {
        return Files.writeString(
                directory.resolve(flag + ".yaml"),
                """
                apiVersion: quorate.dev/v1
                kind: EtcdCluster
                metadata: {name: dev}
                spec:
                  version: %s
                  members: 1
                  hosts:
                    - name: here
                      local: true
                      dataDir: %s
                      clientPort: %d
                      peerPort: %d
                  etcd:
                    flags:
                      %s: 10000
                """
                        .formatted(version, directory.resolve("data"), clientPort, peerPort, flag));
    }
}
