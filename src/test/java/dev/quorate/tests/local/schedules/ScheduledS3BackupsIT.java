package dev.quorate.tests.local.schedules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.certs.SigningKey;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.S3Server;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/// Tests the daemon's encrypted snapshots and archive on S3, up to a restore on another machine.
class ScheduledS3BackupsIT {
    private static final Map<String, String> CREDENTIALS =
            Map.of(
                    "AWS_ACCESS_KEY_ID",
                    S3Server.ACCESS_KEY_ID,
                    "AWS_SECRET_ACCESS_KEY",
                    S3Server.SECRET_ACCESS_KEY);

    @RegisterExtension private static final Quorate MANAGER = Quorate.forTheClass(CREDENTIALS);
    @RegisterExtension private static final Quorate NEW_MACHINE = Quorate.forTheClass(CREDENTIALS);

    @Test
    @Tag("journey")
    void anotherMachineRestoresWhatTheDaemonHasStored(@TempDir Path keys) throws Exception {
        var s3 = S3Server.shared();
        s3.createBucket("scheduled");
        var scheduled = ScheduledCluster.create(MANAGER, "orders", "*/10 * * * * ?");
        var cluster = scheduled.cluster();
        var spec = cluster.directory().resolve("cluster.yaml");
        var backup =
                """
                  backup:
                    store: s3://scheduled
                    s3: {endpoint: "%s", region: eu-1, pathStyle: true}
                """
                        .formatted(s3.endpoint());
        Files.writeString(spec, Files.readString(spec).replace("  backup:\n", backup));
        var identity = scheduled.encrypt(keys);
        var signer = SigningKey.load(cluster.directory().resolve("pki/signer/key.pem"));
        cluster.etcdctl(cluster.endpoints().getFirst(), "put", "/order/1", "v");

        scheduled.startDaemon();
        scheduled.awaitRuns(1);
        scheduled.awaitArchived("/order/2");
        MANAGER.remove();
        var restore =
                "restore run -c orders --latest --as copy --local 1 --yes --store s3://scheduled --s3-endpoint %s --s3-region eu-1 --s3-path-style --trust %s --identity %s"
                        .formatted(s3.endpoint(), signer.verifyingKey().fingerprint(), identity);
        NEW_MACHINE.succeedInSubprocess(restore.split(" "));

        var copy = NEW_MACHINE.cluster("copy", "3.6.18");
        assertThat(copy.etcdctl(copy.endpoints().getFirst(), "get", "--prefix", "/order/").lines())
                .containsExactly("/order/1", "v", "/order/2", "v");
    }
}
