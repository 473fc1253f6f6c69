package dev.quorate.tests.hosts.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.local.alerts.Receiver;
import dev.quorate.tests.local.installation.Guide;
import dev.quorate.tests.local.installation.PageReader;
import dev.quorate.tests.support.AdoptedRelease;
import dev.quorate.tests.support.MinioServer;
import dev.quorate.tests.support.hosts.Artifacts;
import dev.quorate.tests.support.hosts.DebianPackage;
import dev.quorate.tests.support.hosts.TestHost;
import dev.quorate.tests.support.hosts.TestHosts;

import org.awaitility.Awaitility;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// A page of `docs/start` with a store, a webhook and a heartbeat, and the steps that these pages
/// share.
final class PageTrial implements AutoCloseable {
    private static final String DELETIONS = "quorate backup log -c prod --deleted /app/";
    static final String GREETING = "quorate etcdctl -c prod -- get /app/greeting";

    private final TestHosts hosts;
    private final Path directory;
    private final MinioServer s3;
    private final Receiver receiver;
    private final Guide page;
    private String kit = "";

    /// Starts the store and the receiver, and fills their addresses into the page.
    PageTrial(String name, TestHosts hosts, Path directory)
            throws IOException, InterruptedException {
        this.hosts = hosts;
        this.directory = directory;
        s3 = new MinioServer(directory.resolve("minio"), hosts.bridgeAddress());
        s3.admin().createBucket(request -> request.bucket("etcd-backups"));
        receiver = new Receiver(hosts.bridgeAddress());
        page =
                receiver.fill(
                        Guide.read("docs/start/%s.md".formatted(name))
                                .with("=ACCESS_KEY", "=" + MinioServer.ROOT.accessKeyId())
                                .with("=SECRET_KEY", "=" + MinioServer.ROOT.secretAccessKey())
                                .with(
                                        "--store s3://etcd-backups",
                                        "--store s3://etcd-backups" + s3Options())
                                .with("192.0.2.1", hosts.bridgeAddress()));
    }

    Guide page() {
        return page;
    }

    /// Returns the content of the recovery kit, after [#protect].
    String kit() {
        return kit;
    }

    URI storeEndpoint() {
        return s3.endpoint();
    }

    String s3Options() {
        return " --s3-endpoint %s --s3-path-style".formatted(s3.endpoint());
    }

    PageReader install(TestHost host) throws IOException {
        host.upload(Artifacts.debianPackage(), "/root/quorate_VERSION_amd64.deb");
        PageReader reader = PageReader.on(host);
        reader.follow(page, "Install Quorate");
        addPrerequisites(host);
        return reader;
    }

    /// Like [#install], but faster.
    PageReader prepare(TestHost host) throws IOException {
        DebianPackage.installFiles(host);
        addPrerequisites(host);
        return withCredentials(host);
    }

    private PageReader withCredentials(TestHost host) {
        PageReader reader = PageReader.on(host);
        reader.run(page.script("Install Quorate").lines().toList().getLast());
        return reader;
    }

    /// Stands in for another machine.
    PageReader withoutState(TestHost host) {
        PageReader reader = withCredentials(host);
        reader.run("export QUORATE_HOME=/var/lib/elsewhere");
        return reader;
    }

    /// Adds the SSH key, and the binaries of the package `quorate-etcd`.
    private void addPrerequisites(TestHost host) {
        host.upload(hosts.identityFile(), "/etc/quorate/id_ed25519");
        host.succeed("chmod 600 /etc/quorate/id_ed25519");
        String version = AdoptedRelease.QUORATE_VERSION;
        PackageIT.uploadEtcd(host, version, "/usr/lib/quorate/etcd/" + version);
    }

    /// Starts the daemon, and moves the kit to another machine.
    void protect(PageReader reader, TestHost manager, TestHost other, PageReader elsewhere)
            throws IOException {
        assertThat(reader.follow(page, "Start the daemon")).contains("HEALTHY", "encrypted");
        kit = manager.succeed("cat /root/prod.kit");
        upload(other, kit, "/root/prod.kit");
        List<String> scripts = page.section("Move the kit and test it").scripts();
        assertThat(elsewhere.run(scripts.get(0))).contains("Drill passed");
        reader.run(scripts.get(1));
    }

    void prepareForProduction(PageReader reader) {
        reader.follow(page, "Prepare for production");
        receiver.awaitTestAndHeartbeat();
    }

    void restoreDeletedKeys(PageReader reader) {
        String before = revision(reader);
        reader.run("quorate etcdctl -c prod -- del /app/greeting");
        reader.followAdvice(reader.await(DELETIONS, "quorate revert"), "quorate revert");
        assertThat(reader.run(GREETING)).contains("hello");

        reader.run("quorate etcdctl -c prod -- del /app/greeting");
        reader.follow(page.with("REVISIONS", revision(reader)), "Keys were deleted");
        assertThat(reader.run(GREETING)).contains("hello");

        reader.run("quorate etcdctl -c prod -- put /app/greeting wrong");
        reader.follow(page.with("REVISION --in", before + " --in"), "Roll back the whole cluster");
        assertThat(reader.run(GREETING)).contains("hello");
    }

    /// Waits for a notification that suggests a command, and returns its text with real line
    /// breaks.
    String awaitNotification(String command) {
        return Awaitility.await()
                .atMost(Duration.ofMinutes(4))
                .until(
                        () ->
                                receiver.bodies("/etcd").stream()
                                        .filter(body -> body.contains(command))
                                        .findFirst(),
                        Optional::isPresent)
                .orElseThrow()
                .replaceAll("\\\\n|\"", "\n");
    }

    static String revision(PageReader reader) {
        return reader.run(GREETING + " -w json").replaceFirst("(?s).*\"revision\":(\\d+).*", "$1");
    }

    void upload(TestHost host, String content, String target) throws IOException {
        host.upload(Files.writeString(directory.resolve("upload"), content + "\n"), target);
        host.succeed("chmod 600 " + target);
    }

    @Override
    public void close() {
        receiver.close();
        s3.close();
    }
}
