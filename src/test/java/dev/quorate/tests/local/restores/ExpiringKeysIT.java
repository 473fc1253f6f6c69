package dev.quorate.tests.local.restores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Quorate;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

/// Tests keys with a lease in a cluster that has snapshots but no archive.
class ExpiringKeysIT {
    @RegisterExtension final Quorate quorate = Quorate.forEachTest();

    private CreatedCluster cluster;

    @BeforeEach
    void createCluster() {
        cluster = quorate.create("prod", 1, "3.6.18");
    }

    private CommandRun run(String command) {
        return quorate.run(command.split(" "));
    }

    private String etcdctl(String arguments) throws Exception {
        return quorate.succeedInSubprocess(("etcdctl -c prod -- " + arguments).split(" ")).out();
    }

    private String grantLease() throws Exception {
        return etcdctl("lease grant 600").split(" ", -1)[1];
    }

    @Test
    void onlyKeysWithoutALeaseCountAsLost() throws Exception {
        String lease = grantLease();
        // The last put of a key decides.
        etcdctl("put /data/1 value --lease=" + lease);
        etcdctl("put /events/1 value");
        for (int i = 1; i <= 4; i++) {
            etcdctl("put /data/%d value".formatted(i));
        }
        for (int i = 1; i <= 6; i++) {
            etcdctl("put /events/%d value --lease=%s".formatted(i, lease));
        }
        run("backup now -c prod").expect(0);

        etcdctl("lease revoke " + lease);
        run("backup now -c prod").expect(0);

        etcdctl("del /data/2 /data/5");
        assertThat(run("backup now -c prod").expect(3).err())
                .containsIgnoringWhitespaces("1 now, 4 in backup");
    }

    @Test
    void resumedRestoreStillNamesARevivedLock() throws Exception {
        etcdctl("put /data value");
        String lease = grantLease();
        etcdctl("put /lock held --lease=" + lease);
        etcdctl("del /data");
        etcdctl("lease revoke " + lease);
        run("backup now -c prod").expect(0);
        String restore = "restore run -c prod --before-delete /data --in-place --confirm prod";
        var killed = quorate.start(restore.split(" "));
        assertThat(killed.awaitCondition(() -> cluster.hasCompletedStep("StartMember", "prod-2")))
                .as(killed.errors())
                .isTrue();
        killed.kill();

        assertThat(run(restore).expect(0).err())
                .containsIgnoringWhitespaces("resumes the restore", "lasts 1h; its keys: /lock");
        assertThat(cluster.directory().resolve("scratch")).isEmptyDirectory();
    }

    @Test
    void restoreNamesARevivedLockAndTheCommandThatReleasesIt(@TempDir Path directory)
            throws Exception {
        etcdctl("put /data value");
        etcdctl("put /session value --lease=" + grantLease());
        String lease = grantLease();
        etcdctl("put /lock held --lease=" + lease);
        etcdctl("del /data");
        etcdctl("lease revoke " + lease);
        run("backup now -c prod").expect(0);
        String restore = "restore run -c prod --before-delete /data ";
        String id = lease.replaceFirst("^0+", "");
        String warning =
                "lease %s has an unknown TTL, and now lasts 1h; its keys: /lock".formatted(id);

        CommandRun toFile = run(restore + "--to-file " + directory.resolve("prod.db")).expect(0);
        CommandRun inPlace = run(restore + "--in-place --confirm prod").expect(0);

        assertThat(toFile.err()).containsIgnoringWhitespaces(warning, "etcdctl lease revoke " + id);
        assertThat(inPlace.err())
                .containsIgnoringWhitespaces(
                        warning, "quorate etcdctl -c prod -- lease revoke " + id)
                .doesNotContain("/session");
        assertThat(etcdctl("get /lock")).contains("held");
        etcdctl("lease revoke " + id);
        assertThat(etcdctl("get / --prefix --keys-only"))
                .containsIgnoringWhitespaces("/data /session")
                .doesNotContain("/lock");
    }
}
