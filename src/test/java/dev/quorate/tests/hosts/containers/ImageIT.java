package dev.quorate.tests.hosts.containers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.tests.local.installation.Guide;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.hosts.Artifacts;
import dev.quorate.tests.support.hosts.DockerEngine;
import dev.quorate.tests.support.hosts.TestHost;
import dev.quorate.tests.support.hosts.TestHosts;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/// Tests the image of `-Pdist` with Docker.
class ImageIT {
    private static final String IMAGE = Artifacts.IMAGE;
    private static final String HOST_ADVICE = "(?s).*(systemd|daemon install|apt\\b|Debian|sudo).*";
    private static final Duration DEADLINE = Duration.ofMinutes(2);

    private static TestHosts hosts;
    private static TestHost host;

    @BeforeAll
    static void loadImage() throws IOException, InterruptedException {
        hosts = TestHosts.start(1);
        host = hosts.host(1);
        DockerEngine.install(host);
        Files.copy(Artifacts.image(), host.varLib("image.tar"));
        host.succeed("docker load -i /var/lib/image.tar && install -d -m 1777 /srv/data");
        run("--network none", "certs signing-key --to-file key.pem").expect(0);
        host.succeed("chown 0:0 /srv/data/key.pem && chmod 644 /srv/data/key.pem");
    }

    @AfterAll
    static void stop() throws IOException, InterruptedException {
        if (hosts != null) {
            hosts.close();
        }
    }

    private static CommandRun run(String options, String arguments) {
        return host.run(
                "docker run --rm --read-only -v /srv/data:/data %s %s %s"
                        .formatted(options, IMAGE, arguments));
    }

    private static void startEtcd(String name, int port, String program) {
        run(
                        "-d --network host --entrypoint %s --user 1001 --name %s"
                                .formatted(program, name),
                        "--data-dir %s --listen-client-urls %2$s%3$d --advertise-client-urls %2$s%3$d --listen-peer-urls %2$s0"
                                .formatted(name, "http://127.0.0.1:", port))
                .expect(0);
        var put =
                "docker exec %s etcdctl --endpoints 127.0.0.1:%d put key value"
                        .formatted(name, port);
        await().atMost(DEADLINE).until(() -> host.run(put).exitCode() == 0);
    }

    /// Each daemon has its own store, because a directory store belongs to the user who first
    /// writes to it.
    private static void startDaemon(String name, String endpoint, String options) {
        host.succeed("install -d -m 1777 /srv/data/%s-store".formatted(name));
        host.succeed(
                "echo '{apiVersion: quorate.dev/v1, kind: EtcdCluster, metadata: {name: %1$s}, spec: {external: {endpoints: [\"%2$s\"]}, backup: {store: \"file:///data/%1$s-store\"}}}' >/srv/data/%1$s.yaml"
                        .formatted(name, endpoint));
        run(
                        "-d --cap-drop ALL --name %s %s".formatted(name, options),
                        "daemon run --spec %s.yaml --signing-key key.pem --log-format json"
                                .formatted(name))
                .expect(0);
    }

    @Test
    void hasTheStartupCacheAndTheProgramsWithinItsSize() throws IOException {
        assertThat(run("", "version -o json").expect(0).json().path("build").asString())
                .isNotEmpty();
        assertThat(Files.size(host.varLib("image.tar"))).isLessThan(190L << 20);
        for (var command : new String[] {"version", "cluster list"}) {
            var loaded = run("-e QUORATE_JAVA_OPTS=-Xlog:class+load", command).expect(0).out();
            assertThat(loaded).contains("dev.quorate.cli.Main source: shared objects file");
        }
        var script =
                "-ec 'id -u; ssh -G localhost >/dev/null; grep -c BEGIN"
                    + " /etc/ssl/certs/ca-certificates.crt; tar --version; flock /tmp sync; find"
                    + " /tmp; du /tmp; df /tmp'";
        var lines = run("--network none --entrypoint sh", script).expect(0).out().lines().toList();
        assertThat(lines.get(0)).isEqualTo("65532");
        assertThat(Integer.parseInt(lines.get(1))).isGreaterThan(50);
    }

    @Test
    void heapIsHalfOfTheMemoryLimit() {
        var log = "-e QUORATE_JAVA_OPTS=-Xlog:gc+init ";
        assertThat(run(log + "--memory 200m", "version").out()).contains("Heap Max Capacity: 100M");
        assertThat(run(log + "--memory 2g", "version").out()).contains("Heap Max Capacity: 1G");
        assertThat(run(log, "version").out()).contains("Heap Max Capacity: 256M");
    }

    @Test
    void verifiesAndRescuesInAMountedDirectory() {
        startEtcd("stopped", 2479, "/usr/lib/quorate/etcd/3.5.37/etcd");
        host.succeed(
                "docker exec stopped etcdctl --endpoints 127.0.0.1:2479 snapshot save saved.db"
                        + " && docker kill stopped && gzip -k /srv/data/saved.db");

        assertThat(run("--network none", "snapshot verify saved.db").toString())
                .contains("permission denied", "--user UID");
        run("--network none --user 1001", "snapshot verify saved.db.gz").expect(0);
        for (var user : new String[] {"1001", "0"}) {
            var rescued =
                    run(
                            "--network none --user " + user,
                            "dr rescue stopped --to-file " + user + ".db");
            assertThat(rescued.expect(0).err()).doesNotContain("WARN");
            run("--network none --user " + user, "snapshot verify " + user + ".db").expect(0);
        }
    }

    @Test
    void backsUpAndDrillsUnderAnyUserWithoutADownload() {
        startEtcd("serving", 2379, "etcd");
        startDaemon("prod", "http://127.0.0.1:2379", "--network host --user 4242 --memory 1g");
        await().atMost(DEADLINE)
                .until(() ->
                        host.succeed("docker exec prod ls -R prod-store").contains("manifest"));

        assertThat(host.succeed("docker exec prod quorate dr drill -c prod"))
                .contains("Drill passed");
        assertThat(host.run("docker exec prod quorate ui").expect(0).err()).doesNotContain("ssh");
        host.succeed("docker stop prod serving");
    }

    @Test
    void namesAUserWithoutAnAccountByItsId() {
        host.succeed("install -d -m 700 /srv/data/private");

        var denied =
                run(
                        "--network none --user 4242",
                        "backup list -c prod --store file:///data/private");

        assertThat(denied.err()).contains("chown -R 4242 /data/private");
    }

    @Test
    void keepsRunningAndLogsOnlyJsonWhileANameDoesNotResolve() {
        startDaemon("lost", "http://etcd.invalid:2379", "--network none");
        var log =
                await().atMost(DEADLINE)
                        .until(
                                () -> host.succeed("docker logs lost 2>&1"),
                                text -> text.contains("\"condition\":\"Unreachable\""));

        assertThat(log).contains("etcd.invalid");
        assertThat(log.lines())
                .allSatisfy(line ->
                        assertThat(new JsonMapper().readTree(line).path("logger").asString())
                                .startsWith("dev.quorate"));
        assertThat(host.run("docker exec lost quorate cluster status").expect(10).err())
                .doesNotContain("io.grpc");
        host.succeed("docker stop lost");
    }

    /// etcd has the settings of Milvus' Compose file, and publishes no port.
    @Test
    void runsTheCommandsOfTheComposeGuide(@TempDir Path directory) throws IOException {
        host.installPackages("docker-compose");
        var base =
                """
                services:
                  etcd:
                    image: %s
                    entrypoint: /usr/lib/quorate/etcd/3.5.37/etcd
                    command: -advertise-client-urls=http://127.0.0.1:2379 -listen-client-urls http://0.0.0.0:2379 --data-dir /tmp/etcd
                  quorate:
                    volumes: ["/srv/compose-store:/store"]
                networks: {default: {name: milvus}}
                """
                        .formatted(IMAGE);
        var guide =
                Guide.read("docs/guide/installation.md")
                        .with("localhost/quorate:VERSION", IMAGE)
                        .with("docker compose", "docker-compose")
                        .with("s3://etcd-backups", "file:///store");
        host.succeed("install -d -m 1777 /srv/compose-store");
        host.upload(Files.writeString(directory.resolve("base"), base), "/root/docker-compose.yml");
        host.upload(
                Files.writeString(directory.resolve("override"), guide.yaml()),
                "/root/docker-compose.override.yml");
        var etcdctl = "cd; docker-compose exec -T etcd etcdctl ";
        host.succeed("cd; docker-compose up -d etcd");
        await().atMost(DEADLINE)
                .until(() -> host.run(etcdctl + "put by-dev/meta/key value").exitCode() == 0);

        Guide.type(host, guide.script("Start the backups")).expect(0);
        await().atMost(DEADLINE)
                .untilAsserted(() ->
                        assertThat(Guide.type(host, guide.script("Check the status")).out())
                                .contains("HEALTHY", "running (pid 1)"));
        host.succeed(etcdctl + "del by-dev/meta/key");
        Guide.type(host, guide.with("REVISIONS", 3).script("Restore keys")).expect(0);

        assertThat(host.succeed(etcdctl + "get by-dev/meta/key")).contains("value");
        host.succeed("cd; docker-compose down");
    }

    @Test
    void adviceSuitsAContainer() {
        for (var command : new String[] {"daemon status", "ui", "doctor", "etcd install 3.6.14"}) {
            var printed = run("--network none", command);
            assertThat(printed.out() + printed.err()).doesNotMatch(HOST_ADVICE);
        }
        assertThat(run("--network none", "etcd install 3.6.14").err())
                .contains("-Dimage.etcd=3.6.14");
    }
}
