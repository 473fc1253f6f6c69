package dev.quorate.tests.support;

import static org.awaitility.Awaitility.await;

import dev.quorate.certs.AlternativeName;
import dev.quorate.certs.CertificateAuthority;
import dev.quorate.certs.CertificateRequest;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.manager.spec.AdoptedAccess;

import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A cluster of real etcd processes that Quorate did not create, with the actions of its owner.
/// Members are named m1, m2, ... Closing it kills the processes.
public final class UnmanagedEtcd implements AutoCloseable {
    /// The user that [#enableAuth] creates, and the common name of the client certificate.
    public static final String USER = "root";

    public static final String PASSWORD = "correct-horse-7391";

    private static final Duration READY_DEADLINE = Duration.ofSeconds(60);
    private static final Duration VALIDITY = Duration.ofDays(365);

    /// The CA starts in the past, so that it can issue expired certificates.
    private static final Instant THREE_YEARS_AGO = Instant.now().minus(VALIDITY.multipliedBy(3));

    /// How clients connect. Peers use plain HTTP, except after [#startWithPeerTls].
    public enum Transport {
        PLAIN,
        SERVER_TLS,
        MUTUAL_TLS
    }

    private final Path directory;
    private final Transport transport;
    private final List<String> extraFlags;

    private final List<EtcdProcess> members = new CopyOnWriteArrayList<>();
    private final Map<EtcdProcess, String> advertised = new HashMap<>();
    private final Thread atExit = new Thread(this::killAll);
    private EtcdTestBinaries programs;
    private CertificateAuthority ca = newCa(THREE_YEARS_AGO);
    private String token = UUID.randomUUID().toString();
    private boolean auth;
    private boolean peerTls;
    private int created;

    private UnmanagedEtcd(String version, Path directory, Transport transport, List<String> flags)
            throws IOException {
        this.programs = AdoptedRelease.binaries(version);
        this.directory = directory.toAbsolutePath();
        this.transport = transport;
        this.extraFlags = new ArrayList<>(flags);
    }

    /// Starts `count` voters and waits until each is healthy.
    ///
    /// @param directory is created if missing; the caller deletes it
    /// @param extraFlags flags for every member, which override the fixture's own
    public static UnmanagedEtcd start(
            String version, Path directory, int count, Transport transport, String... extraFlags)
            throws IOException {
        return start(new UnmanagedEtcd(version, directory, transport, List.of(extraFlags)), count);
    }

    /// Starts a cluster with mutual TLS for clients and for peers. [#issue] replaces the
    /// certificate `peer`.
    public static UnmanagedEtcd startWithPeerTls(String version, Path directory, int count)
            throws IOException {
        var cluster = new UnmanagedEtcd(version, directory, Transport.MUTUAL_TLS, List.of());
        cluster.peerTls = true;
        return start(cluster, count);
    }

    private static UnmanagedEtcd start(UnmanagedEtcd cluster, int count) throws IOException {
        Runtime.getRuntime().addShutdownHook(cluster.atExit);
        try {
            Files.createDirectories(cluster.directory);
            cluster.renewCertificates();
            for (var i = 0; i < count; i++) {
                cluster.prepare();
            }
            cluster.startAll();
            return cluster;
        } catch (IOException | RuntimeException | Error e) {
            cluster.close();
            throw e;
        }
    }

    /// Creates [#USER] with the root role and enables authentication. From then on, [#spec],
    /// [#adoptFlags] and [#etcdctl] log in with the password.
    public UnmanagedEtcd enableAuth() throws IOException, InterruptedException {
        etcdctl("user", "add", USER + ":" + PASSWORD);
        etcdctl("role", "add", "root");
        etcdctl("user", "grant-role", USER, "root");
        etcdctl("auth", "enable");
        replace(passwordFile(), PASSWORD + "\n");
        auth = true;
        return this;
    }

    public EtcdTestBinaries programs() {
        return programs;
    }

    public List<EtcdProcess> members() {
        return List.copyOf(members);
    }

    /// Returns the member named mN, which can be stopped, killed, frozen and started.
    public EtcdProcess member(int number) {
        return members.stream()
                .filter(member -> member.name().equals("m" + number))
                .findFirst()
                .orElseThrow();
    }

    public List<Endpoint> endpoints() {
        return members.stream().map(EtcdProcess::endpoint).toList();
    }

    public List<URI> urls() {
        return members.stream().map(member -> URI.create(member.clientUrl())).toList();
    }

    public Path caFile() {
        return directory.resolve("ca.crt");
    }

    public Path certFile() {
        return directory.resolve("client.crt");
    }

    public Path keyFile() {
        return directory.resolve("client.key");
    }

    public Path passwordFile() {
        return directory.resolve("password");
    }

    /// Returns a spec with the client URLs of all current members.
    public AdoptedAccess spec() {
        return new AdoptedAccess(
                urls(),
                Optional.of(caFile()).filter(_ -> transport != Transport.PLAIN),
                Optional.of(new AdoptedAccess.ClientCertificate(certFile(), keyFile()))
                        .filter(_ -> transport == Transport.MUTUAL_TLS),
                Optional.of(new AdoptedAccess.Login(USER, passwordFile())).filter(_ -> auth),
                AdoptedAccess.InstallationKind.OTHER);
    }

    public ClientCredentials credentials() {
        return ClientCredentials.of(spec());
    }

    /// Returns the connection flags of `quorate cluster adopt`.
    public List<String> adoptFlags() {
        var spec = spec();
        var flags = new ArrayList<String>();
        flags.add(
                "--endpoints="
                        + urls().stream().map(URI::toString).collect(Collectors.joining(",")));
        spec.caFile().ifPresent(file -> flags.add("--cacert=" + file));
        if (spec.client().isPresent()) {
            flags.addAll(List.of("--cert=" + certFile(), "--key=" + keyFile()));
        }
        if (auth) {
            flags.addAll(List.of("--user=" + USER, "--password-file=" + passwordFile()));
        }
        return flags;
    }

    /// Runs etcdctl against the first running member and returns its output.
    ///
    /// @throws IllegalStateException if etcdctl fails
    public String etcdctl(String... arguments) throws IOException, InterruptedException {
        var running = members.stream().filter(EtcdProcess::isRunning).findFirst().orElseThrow();
        return etcdctl(running, arguments);
    }

    /// Runs etcdctl against one member and returns its output.
    public String etcdctl(EtcdProcess member, String... arguments)
            throws IOException, InterruptedException {
        return new Etcdctl(programs, credentials()).run(member.endpoint(), "", arguments);
    }

    /// Waits until every running member serves linearizable reads.
    public void awaitReady() {
        for (var member : members) {
            if (member.isRunning()) {
                await("%s to serve; its log is %s".formatted(member.name(), member.log()))
                        .atMost(READY_DEADLINE)
                        .pollInSameThread()
                        .failFast(
                                "%s exited; its log is %s".formatted(member.name(), member.log()),
                                () -> !member.isRunning())
                        .ignoreExceptionsInstanceOf(IllegalStateException.class)
                        .until(() ->
                                etcdctl(member, "get", "ready", "--command-timeout=2s").isEmpty());
            }
        }
    }

    /// Restarts a member on its data with another etcd version, which later members also use.
    public void restart(EtcdProcess member, String version)
            throws IOException, InterruptedException {
        member.stop();
        programs = EtcdTestBinaries.of(version);
        member.use(programs.etcd());
        launch(member, "existing");
        awaitReady();
    }

    /// Restarts a member so that it advertises these comma-separated client URLs. It listens on the
    /// same address as before.
    public void advertise(EtcdProcess member, String clientUrls)
            throws IOException, InterruptedException {
        member.stop();
        advertised.put(member, clientUrls);
        launch(member, "existing");
        awaitReady();
    }

    /// Restarts all members on their data with more flags.
    public void restartWith(String... flags) throws IOException {
        killAll();
        extraFlags.addAll(List.of(flags));
        startAll();
    }

    /// Adds a voter and waits until it serves.
    public EtcdProcess addMember() throws IOException {
        var member = prepare();
        changeMembership("member", "add", member.name(), "--peer-urls=" + member.peerUrl());
        launch(member, "existing");
        awaitReady();
        return member;
    }

    /// Adds and starts a learner, and does not wait for it.
    public EtcdProcess addLearner() throws IOException {
        var member = prepare();
        changeMembership(
                "member", "add", member.name(), "--learner", "--peer-urls=" + member.peerUrl());
        launch(member, "existing");
        return member;
    }

    /// Removes a member from the cluster and kills it.
    public void removeMember(EtcdProcess member) throws IOException, InterruptedException {
        members.remove(member);
        try {
            var line =
                    etcdctl("member", "list")
                            .lines()
                            .filter(text -> text.contains(member.peerUrl() + ","))
                            .findFirst()
                            .orElseThrow();
            changeMembership("member", "remove", line.substring(0, line.indexOf(',')));
        } finally {
            member.kill();
        }
        awaitReady();
    }

    /// Retries, because etcd refuses changes until the members have been connected for 5s.
    private void changeMembership(String... arguments) {
        await(String.join(" ", arguments))
                .atMost(READY_DEADLINE)
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(500))
                .ignoreExceptionsInstanceOf(IllegalStateException.class)
                .until(() -> !etcdctl(arguments).isEmpty());
    }

    /// Deletes all data and bootstraps again with the same token, which gives the same cluster ID
    /// and member IDs. Authentication is disabled afterward.
    public void recreate() throws IOException {
        wipe();
        auth = false;
        startAll();
    }

    /// Deletes all data and bootstraps again with another cluster ID.
    public void recreateWithAnotherId() throws IOException {
        token = UUID.randomUUID().toString();
        recreate();
    }

    /// Replaces the data of all members with a snapshot, using the same token.
    ///
    /// @param flags more flags for `snapshot restore`
    public void restore(Path snapshot, String... flags) throws IOException, InterruptedException {
        wipe();
        var etcdutl = programs.directory().resolve("etcdutl");
        var tool = Files.exists(etcdutl) ? etcdutl : programs.etcdctl();
        for (var member : members) {
            var command =
                    Stream.concat(
                            Stream.of(
                                    tool.toString(),
                                    "snapshot",
                                    "restore",
                                    snapshot.toString(),
                                    "--name=" + member.name(),
                                    "--data-dir=" + member.dataDirectory(),
                                    "--initial-advertise-peer-urls=" + member.peerUrl(),
                                    "--initial-cluster=" + initialCluster(),
                                    "--initial-cluster-token=" + token),
                            Stream.of(flags));
            var process = new ProcessBuilder(command.toList()).redirectErrorStream(true).start();
            try (var output = process.inputReader()) {
                var printed = output.readAllAsString();
                if (process.waitFor() != 0) {
                    throw new IllegalStateException("snapshot restore failed: " + printed);
                }
            }
        }
        startAll();
    }

    /// Writes new server and client certificates to the same paths. etcd uses them for new
    /// connections without a restart.
    public void renewCertificates() throws IOException {
        replace(caFile(), pem("CERTIFICATE", encoded(ca.certificate())));
        issue("server", "etcd", Instant.now());
        issue("client", USER, Instant.now());
        if (peerTls) {
            issue("peer", "etcd", Instant.now());
        }
    }

    /// Replaces the CA and all certificates, and restarts the members, which read the CA only once.
    public void replaceCa() throws IOException {
        replaceCa(THREE_YEARS_AGO);
    }

    /// Like [#replaceCa()], with a CA that is valid for 3650 days from a given time.
    public void replaceCa(Instant created) throws IOException {
        killAll();
        ca = newCa(created);
        renewCertificates();
        startAll();
    }

    /// Writes `NAME.crt` and `NAME.key`, valid for a year and for `localhost`, 127.0.0.1 and ::1.
    /// The names `server` and `client` replace the certificates in use.
    public AdoptedAccess.ClientCertificate issue(
            String name, String commonName, Instant issued, String... moreHosts)
            throws IOException {
        var names =
                new ArrayList<AlternativeName>(
                        List.of(
                                new AlternativeName.Ip(InetAddress.ofLiteral("127.0.0.1")),
                                new AlternativeName.Ip(InetAddress.ofLiteral("::1")),
                                new AlternativeName.Dns("localhost")));
        for (String host : moreHosts) {
            names.add(AlternativeName.parse(host));
        }
        var pair = ca.issue(new CertificateRequest(commonName, names, VALIDITY), issued);
        var files =
                new AdoptedAccess.ClientCertificate(
                        directory.resolve(name + ".crt"), directory.resolve(name + ".key"));
        replace(files.keyFile(), pem("PRIVATE KEY", pair.key().getEncoded()));
        replace(files.certFile(), pem("CERTIFICATE", encoded(pair.certificate())));
        return files;
    }

    private static CertificateAuthority newCa(Instant created) {
        return CertificateAuthority.create(
                "owner", "etcd-ca-" + UUID.randomUUID(), VALIDITY.multipliedBy(10), created);
    }

    private static byte[] encoded(X509Certificate certificate) throws IOException {
        try {
            return certificate.getEncoded();
        } catch (GeneralSecurityException e) {
            throw new IOException(e);
        }
    }

    private static String pem(String label, byte[] der) {
        var body = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
        return "-----BEGIN %s-----\n%s\n-----END %s-----\n".formatted(label, body, label);
    }

    private void replace(Path file, String text) throws IOException {
        var temporary = Files.writeString(Files.createTempFile(directory, "new", ""), text);
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    }

    private EtcdProcess prepare() {
        var flags = new ArrayList<String>();
        if (transport != Transport.PLAIN) {
            flags.add("--cert-file=" + directory.resolve("server.crt"));
            flags.add("--key-file=" + directory.resolve("server.key"));
        }
        if (transport == Transport.MUTUAL_TLS) {
            flags.add("--trusted-ca-file=" + caFile());
            flags.add("--client-cert-auth=true");
        }
        if (peerTls) {
            flags.add("--peer-cert-file=" + directory.resolve("peer.crt"));
            flags.add("--peer-key-file=" + directory.resolve("peer.key"));
            flags.add("--peer-trusted-ca-file=" + caFile());
            flags.add("--peer-client-cert-auth=true");
            // As with a separate peer CA, the peer port rejects the client certificate.
            flags.add("--peer-cert-allowed-cn=etcd");
        }
        created++;
        var member = new EtcdProcess("m" + created, programs.etcd(), directory, flags);
        members.add(member);
        return member;
    }

    private void startAll() throws IOException {
        for (var member : members) {
            launch(member, "new");
        }
        awaitReady();
    }

    private void launch(EtcdProcess member, String state) throws IOException {
        var flags = new ArrayList<String>();
        flags.add("--initial-cluster=" + initialCluster());
        flags.add("--initial-cluster-state=" + state);
        flags.add("--initial-cluster-token=" + token);
        // The lowest cost keeps logins fast.
        flags.add("--bcrypt-cost=4");
        flags.addAll(extraFlags);
        if (advertised.containsKey(member)) {
            flags.add("--advertise-client-urls=" + advertised.get(member));
        }
        member.start(flags);
    }

    private String initialCluster() {
        return members.stream()
                .map(member -> member.name() + "=" + member.peerUrl())
                .collect(Collectors.joining(","));
    }

    private void wipe() throws IOException {
        killAll();
        for (var member : members) {
            Directories.delete(member.dataDirectory());
        }
    }

    private void killAll() {
        members.forEach(EtcdProcess::kill);
    }

    @Override
    public void close() {
        killAll();
        try {
            Runtime.getRuntime().removeShutdownHook(atExit);
        } catch (IllegalStateException e) {
            // The JVM is already shutting down.
            killAll();
        }
    }
}
