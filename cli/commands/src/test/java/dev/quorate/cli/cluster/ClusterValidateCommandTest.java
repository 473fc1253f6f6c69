package dev.quorate.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.cli.Shell;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

class ClusterValidateCommandTest {
    private static final String SPEC =
            """
            apiVersion: quorate.dev/v1
            kind: EtcdCluster
            metadata: {name: prod, labels: {team: payments}}
            spec:
              members: 3
              hosts:
                - {name: a, local: true}
                - {name: b, local: true}
                - {name: c, local: true}
              etcd: {flags: {snapshot-count: 5000}}
              backup: {store: "s3://backups/etcd"}
            """;

    @TempDir private Path directory;

    private Shell.Result validate(String spec) throws IOException {
        Path file = Files.writeString(directory.resolve("prod.yaml"), spec);
        Shell.Result result =
                new Shell(directory.resolve("home"))
                        .run("cluster", "validate", "-f", file.toString());
        assertThat(directory.resolve("home")).doesNotExist();
        return result;
    }

    @Test
    void acceptsASpecWithoutAStateOrAStore() throws IOException {
        assertThat(validate(SPEC).expect(0).out()).contains("managed cluster \"prod\" is valid");
    }

    @Test
    void reportsEveryProblemWithItsLine() throws IOException {
        validate(SPEC.replace("members: 3", "members: 4").replace("team", "severity"))
                .expectRefusal(2, "prod.yaml:3:", "is reserved", "prod.yaml:5:");
    }

    @Test
    void exitCodeOfApplyNeedsADryRun() {
        new Shell(directory)
                .run("cluster", "apply", "-c", "prod", "--exit-code")
                .expectRefusal(2, "--exit-code needs --dry-run");
    }
}
