package dev.quorate.tests.local.schedules;

import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.S3Server;

import org.awaitility.Awaitility;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;

/// Runs the single-member cluster `prod`, whose spec names a secondary store.
public record SecondaryCluster(ScheduledCluster scheduled) {
    static final Duration DEADLINE = Duration.ofMinutes(3);

    /// @param secondary the section of the spec, in flow style
    public static SecondaryCluster create(Quorate quorate, String secondary) throws Exception {
        // No scheduled snapshot is due during a test.
        var cluster = new SecondaryCluster(ScheduledCluster.create(quorate, "prod", "0 0 29 2 *"));
        if (secondary.contains("s3://")) {
            cluster.addToBackup("encryption: {enabled: false}");
        }
        cluster.addToBackup("secondary: " + secondary);
        return cluster;
    }

    /// Returns the section for a bucket that only the AWS profile `dr` can use.
    public static String bucket(String name, URI endpoint) {
        return "{store: 's3://%s', s3: {endpoint: '%s', pathStyle: true, profile: dr}}"
                .formatted(name, endpoint);
    }

    /// Writes the profile `dr`, and returns variables whose own keys the server rejects.
    public static Map<String, String> credentials(Path directory) throws IOException {
        var config =
                Files.writeString(
                        directory.resolve("aws-config"),
                        "[profile dr]\nregion = us-east-1\naws_access_key_id = %s\naws_secret_access_key = %s\n"
                                .formatted(S3Server.ACCESS_KEY_ID, S3Server.SECRET_ACCESS_KEY));
        return Map.of(
                "AWS_CONFIG_FILE",
                config.toString(),
                "AWS_ACCESS_KEY_ID",
                "primary",
                "AWS_SECRET_ACCESS_KEY",
                "primary");
    }

    Path spec() {
        return scheduled.cluster().directory().resolve("cluster.yaml");
    }

    void addToBackup(String line) throws IOException {
        Files.writeString(
                spec(),
                Files.readString(spec()).replace("  backup:\n", "  backup:\n    " + line + "\n"));
    }

    public CommandRun run(String command) {
        return run(scheduled.quorate().stateRoot(), command);
    }

    public static CommandRun run(Path stateRoot, String command) {
        return new InProcessCli(stateRoot).run(command.split(" "));
    }

    public JsonNode secondary() {
        return scheduled.status().json().path("protection").path("secondary");
    }

    /// Waits until the secondary has everything that the primary has now.
    public void awaitCopy() {
        var now = Instant.now();
        Awaitility.await("a complete copy")
                .atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(500))
                .until(
                        this::secondary,
                        status ->
                                status.path("currentAsOf").isString()
                                        && Instant.parse(status.path("currentAsOf").asString())
                                                .isAfter(now));
    }
}
