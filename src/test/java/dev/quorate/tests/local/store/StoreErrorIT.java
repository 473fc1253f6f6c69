package dev.quorate.tests.local.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.S3Server;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Map;

/// Checks that an error about a store names the origin of the setting, and a command that works.
@Timeout(180)
class StoreErrorIT {
    @RegisterExtension
    static final Quorate QUORATE =
            Quorate.forTheClass(
                    Map.of(
                            "AWS_ACCESS_KEY_ID",
                            S3Server.ACCESS_KEY_ID,
                            "AWS_SECRET_ACCESS_KEY",
                            S3Server.SECRET_ACCESS_KEY));

    @Test
    void blamesSpecOrFlagForUnreachableStore() throws Exception {
        var dead = "http://127.0.0.1:" + TestPorts.free();
        var spec = QUORATE.create("dev", 1, "3.6.18").directory().resolve("cluster.yaml");
        Files.writeString(
                spec,
                Files.readString(spec).replaceFirst("(?ms)^  backup:.*", "")
                        + "  backup: {store: \"s3://origins\", s3: {endpoint: \"%s\", pathStyle: true}, encryption: {enabled: false}}\n"
                                .formatted(dead));

        var fromFlag =
                QUORATE.start(
                                "backup",
                                "now",
                                "-c",
                                "dev",
                                "--store",
                                "s3://origins",
                                "--s3-path-style",
                                "--s3-endpoint",
                                dead)
                        .await();
        var fromSpec = QUORATE.start("backup", "now", "-c", "dev").await();

        assertThat(fromFlag.expectRefusal(11, dead, "--s3-endpoint").err()).doesNotContain("spec.");
        assertThat(
                        fromSpec.expectRefusal(
                                        11, dead, "spec.backup.s3.endpoint of cluster \"dev\"")
                                .err())
                .doesNotContain("--s3-");
        var suggested = fromSpec.err().replaceFirst("(?s).* quorate (.*?)  #.*", "$1").split(" ");
        QUORATE.start(suggested).await().expectRefusal(11, dead);
        S3Server.shared().createBucket("origins");
        Files.writeString(
                spec,
                Files.readString(spec).replace(dead, S3Server.shared().endpoint().toString()));
        QUORATE.succeedInSubprocess(suggested);
    }

    @Test
    void saysWithinTenSecondsThatItWaitsForASilentStore() throws Exception {
        try (var silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            var address = "127.0.0.1:" + silent.getLocalPort();
            var command =
                    QUORATE.start(
                            "backup",
                            "list",
                            "-c",
                            "dev",
                            "--store",
                            "s3://silent",
                            "--s3-path-style",
                            "--s3-endpoint",
                            "http://" + address);
            try {
                await("a notice")
                        .atMost(Duration.ofSeconds(10))
                        .untilAsserted(() ->
                                assertThat(command.errors())
                                        .containsPattern("Waiting for .*" + address));
            } finally {
                command.kill();
            }
        }
    }
}
