package dev.quorate.tests.local.installation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.S3Server;
import dev.quorate.tests.support.ServerCertificate;
import dev.quorate.tests.support.UnmanagedEtcd;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;

/// Passes unusual host names, bucket names and locales through the packaged launcher.
class LenientInputIT {
    @RegisterExtension final Quorate quorate = Quorate.forEachTest();
    @TempDir Path directory;

    @Test
    void backsUpWithUnusualNamesAndVerifiesCertificates() throws Exception {
        Path hosts =
                Files.writeString(
                        directory.resolve("hosts"),
                        "127.0.0.1 localhost etcd_1.2b Etcd.Test. other_1 s3_1.store.test");
        var certificate = ServerCertificate.selfSigned(directory, "dns:*.store.test,ip:127.0.0.1");
        String variables =
                "QUORATE_JAVA_OPTS=-Djdk.net.hosts.file=%s AWS_ACCESS_KEY_ID=%s AWS_SECRET_ACCESS_KEY=%s"
                        .formatted(hosts, S3Server.ACCESS_KEY_ID, S3Server.SECRET_ACCESS_KEY);
        Path buckets = Files.createDirectory(directory.resolve("s3"));
        try (var etcd = start(UnmanagedEtcd.Transport.SERVER_TLS);
                var s3 = S3Server.startWithTls(buckets, "127.0.0.1", certificate)) {
            etcd.issue("server", "etcd", Instant.now(), "etcd_1.2b", "etcd.test");
            s3.createBucket("Etcd_Backups");
            String adopt =
                    "cluster adopt -c prod --yes --endpoints https://%s:"
                            + etcd.endpoints().getFirst().port()
                            + " --cacert "
                            + etcd.caFile()
                            + " --no-encryption --store s3://Etcd_Backups --s3-endpoint https://%s:"
                            + s3.endpoint().getPort()
                            + " --s3-ca "
                            + certificate.pemFile();

            assertThat(run(variables, adopt.formatted("other_1", "s3_1.store.test")).err())
                    .contains("error: ", "other_1", "certificate");
            assertThat(run(variables, adopt.formatted("etcd_1.2b", "other_1")).err())
                    .contains("error: ", "other_1", "certificate");
            run(variables, adopt.formatted("Etcd.Test.", "s3_1.store.test") + " --dry-run")
                    .expect(0);
            run(variables, adopt.formatted("etcd_1.2b", "s3_1.store.test")).expect(0);
            run(variables, "backup verify -c prod").expect(0);
        }
    }

    @Test
    void readsKeysFilesAndVariablesAsUtf8InEveryLocale() throws Exception {
        try (var etcd = start(UnmanagedEtcd.Transport.PLAIN)) {
            shell(
                    "%s --endpoints %s put /配置/a value"
                            .formatted(etcd.programs().etcdctl(), etcd.urls().getFirst()));
            String home = "QUORATE_HOME=" + directory + "/状态";
            run(
                            home,
                            "cluster adopt -c prod --yes --store %s %s"
                                    .formatted(
                                            Files.createDirectory(directory.resolve("store")),
                                            String.join(" ", etcd.adoptFlags())))
                    .expect(0);

            for (String locale :
                    List.of(
                            "LC_ALL=C",
                            "LC_ALL=xx_XX.UTF-8",
                            "LC_ALL= LANG=C.UTF-8 LC_TIME=xx_XX")) {
                run(
                                home + " " + locale,
                                "restore keys -c prod --latest --prefix /配置/ --to-file "
                                        + directory
                                        + "/键")
                        .expect(0);
                shell("grep -q key %1$s/键 && rm %1$s/键".formatted(directory));
            }
            shell("rm -r " + directory + "/状态");
        }
    }

    @Test
    void refusesTextThatIsNotUtf8() throws Exception {
        assertThat(
                        run("LC_ALL=C", "backup log -c prod --prefix $(printf '/\\351')")
                                .expect(2)
                                .err())
                .contains("argument 6 is not valid UTF-8");
        assertThat(
                        run(
                                        "QUORATE_HOME=$(printf '%s/\\351')".formatted(directory),
                                        "cluster list")
                                .expect(2)
                                .err())
                .contains("the variable QUORATE_HOME is not valid UTF-8");
    }

    private UnmanagedEtcd start(UnmanagedEtcd.Transport transport) throws Exception {
        return UnmanagedEtcd.start("3.6.18", directory.resolve("etcd"), 1, transport);
    }

    /// Passes the text in a file, so that the locale of this JVM does not matter.
    private CommandRun run(String variables, String arguments) throws Exception {
        Path script =
                Files.writeString(
                        directory.resolve("run.sh"),
                        "%s \"$1\" %s".formatted(variables, arguments));
        return quorate.startThrough(List.of("sh", script.toString()), "unused").await();
    }

    private void shell(String command) throws Exception {
        Path script = Files.writeString(directory.resolve("shell.sh"), command);
        assertThat(new ProcessBuilder("sh", script.toString()).start().waitFor())
                .as(command)
                .isZero();
    }
}
