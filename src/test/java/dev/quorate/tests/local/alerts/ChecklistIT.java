package dev.quorate.tests.local.alerts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.tests.support.ChecklistOperator;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.MinioServer;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RunningCommand;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import software.amazon.awssdk.services.s3.model.DefaultRetention;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Follows the notes of `doctor -c` until none is left. `SshCreationIT` follows the one for a
/// spare.
class ChecklistIT {
    private static final String BUCKET = "etcd-backups";
    private static final String CREDENTIALS_PROPERTY = "aws.sharedCredentialsFile";

    @RegisterExtension final Quorate quorate = Quorate.forEachTest();
    @TempDir private Path directory;
    @AutoClose private final Receiver receiver = new Receiver();
    private MinioServer server;
    private @Nullable RunningCommand daemon;
    private String daemonOptions = "";

    ChecklistIT() throws IOException {}

    @BeforeEach
    void startStore() throws Exception {
        server = new MinioServer(directory.resolve("minio"));
        // This version of MinIO cannot add Object Lock to a bucket later.
        server.admin()
                .createBucket(request -> request.bucket(BUCKET).objectLockEnabledForBucket(true));
        Path credentials =
                Files.writeString(
                        directory.resolve("credentials"),
                        "[minio]\naws_access_key_id = %s\naws_secret_access_key = %s\n"
                                .formatted(
                                        MinioServer.ROOT.accessKeyId(),
                                        MinioServer.ROOT.secretAccessKey()));
        System.setProperty(CREDENTIALS_PROPERTY, credentials.toString());
    }

    @AfterEach
    void stopStore() {
        System.clearProperty(CREDENTIALS_PROPERTY);
        if (server != null) {
            server.close();
        }
    }

    @Test
    void thePrintedStepsRemoveEveryNote() throws Exception {
        quorate.create("prod", 1, "3.6.18");
        var operator =
                new ChecklistOperator(
                        quorate,
                        directory,
                        Map.of(
                                "spec.backup.store: s3://BUCKET/PREFIX or"
                                        + " azure://ACCOUNT/CONTAINER/PREFIX",
                                "spec.backup: {store: 's3://%s', s3: {endpoint: '%s', pathStyle: true, profile: minio}}"
                                        .formatted(BUCKET, server.endpoint()),
                                "--recovery-kit FILE",
                                "--recovery-kit prod.kit",
                                "webhook: {url: URL",
                                "webhook: {url: '%s'".formatted(receiver.url("/hook")),
                                "heartbeat: {url: URL",
                                "heartbeat: {url: '%s'".formatted(receiver.url("/ping"))),
                        this::takeWithOtherProgram);
        CommandRun first = quorate.run("doctor", "-c", "prod");
        assertThat(first.out())
                .containsPattern("recovery kit +NOTE +the backups are not encrypted");
        assertThat(first.err())
                .contains("next:  set backup.store in the spec", "--recovery-kit prod.kit");

        var followed = new ArrayList<String>();
        for (var notes = operator.notes(); !notes.isEmpty(); notes = operator.notes()) {
            String check = notes.firstEntry().getKey();
            assertThat(followed).doesNotContain(check);
            operator.follow(check);
            followed.add(check);
        }

        assertThat(followed)
                .containsExactly(
                        "backup store",
                        "Object Lock",
                        "daemon",
                        "notifications",
                        "heartbeat",
                        "objectives",
                        "first drill",
                        "scheduled drills");
        await("a heartbeat").atMost(Receiver.DEADLINE).until(() -> receiver.wasCalled("/ping"));

        quorate.succeed(
                "backup", "schedule", "pause", "drill", "-c", "prod", "--reason", "test", "--yes");
        operator.follow("scheduled drills");
    }

    @Test
    void failsForAClusterWhoseDataIsGone() throws Exception {
        var cluster = quorate.create("prod", 1, "3.6.18");
        assertThat(quorate.run("doctor", "-c", "prod").out()).containsPattern("cluster status +OK");

        cluster.process("local-1").kill();
        Files.move(cluster.dataDirectory("local-1"), directory.resolve("lost"));

        assertThat(quorate.run("doctor", "-c", "prod").expect(4).out())
                .containsPattern("cluster status +FAILED +(critical|unknown): ");
    }

    @Test
    void notesAnOutdatedKitUntilItIsUpdated() throws Exception {
        String store = "--store=file://" + Files.createDirectory(directory.resolve("store"));
        quorate.succeed("cluster", "create", "prod", "--local=1", "--etcd-version=3.6.18", store);
        var operator =
                new ChecklistOperator(quorate, directory, Map.of("FILE", "prod.kit"), _ -> false);
        operator.follow("recovery kit");
        quorate.succeed("backup", "now", "-c", "prod");

        quorate.succeed("certs", "rotate-signing-key", "-c", "prod", "--yes");

        assertThat(quorate.run("doctor", "-c", "prod").out())
                .containsPattern("recovery kit +NOTE +outdated: the signing key");
        operator.follow("recovery kit");
    }

    /// Stands in for systemd and the AWS CLI.
    private boolean takeWithOtherProgram(String step) {
        Matcher start = Pattern.compile("quorate daemon (?:install|run)(.*)").matcher(step);
        Matcher lock =
                Pattern.compile(
                                "aws s3api put-object-lock-configuration --bucket (\\S+)"
                                        + " .*Mode=(\\w+),Days=(\\d+).*")
                        .matcher(step);
        if (start.matches()) {
            daemonOptions = start.group(1);
            restartDaemon();
        } else if (step.startsWith("restart the daemon")) {
            restartDaemon();
        } else if (lock.matches()) {
            DefaultRetention retention =
                    DefaultRetention.builder()
                            .mode(lock.group(2))
                            .days(Integer.valueOf(lock.group(3)))
                            .build();
            server.admin()
                    .putObjectLockConfiguration(request ->
                            request.bucket(lock.group(1))
                                    .objectLockConfiguration(settings ->
                                            settings.objectLockEnabled("Enabled")
                                                    .rule(rule ->
                                                            rule.defaultRetention(retention))));
        } else {
            return step.matches(
                    "create a check at .*|as the bucket's administrator.*|aws s3api"
                            + " put-bucket-versioning .*");
        }
        return true;
    }

    private void restartDaemon() {
        try {
            if (daemon != null) {
                daemon.kill();
            }
            daemon =
                    quorate.startThrough(
                            List.of(
                                    "env",
                                    "AWS_SHARED_CREDENTIALS_FILE="
                                            + directory.resolve("credentials")),
                            ("daemon run --listen off" + daemonOptions).split(" "));
        } catch (Exception failed) {
            throw new AssertionError(failed);
        }
        await("the daemon to archive the cluster")
                .atMost(Duration.ofMinutes(3))
                .until(() ->
                        quorate.run("cluster", "status", "-c", "prod", "-o", "json")
                                        .json()
                                        .findPath("archiving")
                                        .asBoolean(false)
                                && quorate.run("daemon", "status").exitCode() == 0);
    }
}
