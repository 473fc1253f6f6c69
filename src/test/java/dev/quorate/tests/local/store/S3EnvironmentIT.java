package dev.quorate.tests.local.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.support.AgeKeys;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.FaultyProxy;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.S3Server;
import dev.quorate.tests.support.ServerCertificate;
import dev.quorate.tests.support.UnmanagedEtcd;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Checks proxies, roles and CA bundles in the environment. Commands run in their own process,
/// because the AWS SDK reads the environment of the process.
@Timeout(300)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class S3EnvironmentIT {
    private static final String KEYS = "AWS_ACCESS_KEY_ID=any AWS_SECRET_ACCESS_KEY=any-secret ";

    @RegisterExtension final Quorate quorate = Quorate.forEachTest();

    private final Path directory;
    private final S3Server server;
    private final ServerCertificate certificate;
    private final FaultyProxy tls;
    private final String trust;
    private final String dead = "127.0.0.1:" + TestPorts.free();
    private ForwardProxy proxy;
    private StsServer sts;

    S3EnvironmentIT(@TempDir Path directory) throws Exception {
        this.directory = directory;
        server = S3Server.startWithoutSignatures(directory);
        server.createBucket("backups");
        certificate = ServerCertificate.selfSigned(directory, "ip:127.0.0.1");
        trust = "AWS_CA_BUNDLE=" + certificate.pemFile() + " ";
        tls = FaultyProxy.inFrontOf(server.endpoint(), certificate.context());
        // S3Proxy does not know session tokens.
        tls.setBehavior(
                request -> new FaultyProxy.Action.Forward(request.without("X-Amz-Security-Token")));
    }

    @BeforeEach
    void startServers() throws IOException {
        proxy = new ForwardProxy();
        sts = new StsServer(certificate.context());
        tls.clearRequests();
        profiles("");
    }

    @AfterEach
    void stopServers() throws IOException {
        proxy.close();
        sts.close();
    }

    @AfterAll
    void stop() throws IOException {
        tls.close();
        server.close();
    }

    private void profiles(String text) throws IOException {
        Files.writeString(directory.resolve("config"), text);
    }

    private void roleProfile(String role) throws IOException {
        profiles(
                """
                [profile backup]
                role_arn = %s
                source_profile = base
                external_id = agreed
                ca_bundle = %s
                [profile base]
                aws_access_key_id = AKIABASE
                aws_secret_access_key = base-secret
                """
                        .formatted(role, certificate.pemFile()));
    }

    /// Runs a command with only these AWS and proxy variables, and checks that it prints no secret.
    private CommandRun run(String variables, String command) throws Exception {
        var env = new ArrayList<>(List.of("env"));
        System.getenv().keySet().stream()
                .filter(name -> name.matches("(?i)AWS_.*|.*_proxy"))
                .forEach(name -> env.add("--unset=" + name));
        env.addAll(
                List.of(
                        "AWS_EC2_METADATA_DISABLED=true",
                        "AWS_CONFIG_FILE=" + directory.resolve("config"),
                        "AWS_SHARED_CREDENTIALS_FILE=/dev/null",
                        "AWS_ENDPOINT_URL_STS=https://127.0.0.1:" + sts.port()));
        env.addAll(List.of(variables.strip().split(" (?=\\w+=)")));
        var run = quorate.startThrough(env, command.split(" ")).await();
        assertThat(run.out() + run.err()).doesNotContain("hunter", "-secret", "role-token");
        return run;
    }

    private CommandRun list(String variables) throws Exception {
        return run(
                variables,
                "backup list -v --store s3://backups/empty --s3-path-style --s3-endpoint "
                        + tls.endpoint());
    }

    private void assertSignedWithRole() {
        assertThat(tls.requests())
                .isNotEmpty()
                .allSatisfy(request ->
                        assertThat(request.headers().toString())
                                .contains("Credential=" + StsServer.ROLE_KEY, "role-token"));
    }

    /// The SDK's own parser rejects this file.
    @Test
    void readsProfilesAsTheAwsCliDoes() throws Exception {
        profiles(
                """
                [plugins]
                endpoint = awscli_plugin_endpoint
                [default]
                  AWS_ACCESS_KEY_ID: AKIATYPED
                  AWS_SECRET_ACCESS_KEY: typed-secret
                  endpoint_url = http://localhost:%d
                  s3 =
                    addressing_style = path
                """
                        .formatted(server.endpoint().getPort()));

        CommandRun run = run("AWS_PROFILE=default", "backup list --store s3://backups/empty");

        run.expect(0);
        assertThat(run.err()).doesNotContain("plugins");
    }

    @Test
    void namedProfileTakesPrecedenceOverVariables() throws Exception {
        profiles(
                """
                [profile second]
                aws_access_key_id = AKIASECOND
                aws_secret_access_key = second-secret
                endpoint_url = %s
                ca_bundle = %s
                """
                        .formatted(tls.endpoint(), certificate.pemFile()));
        var variables = KEYS + "AWS_ENDPOINT_URL=http://" + dead;
        var command = "backup list --store s3://backups/empty --s3-path-style --s3-profile ";

        run(variables, command + "second").expect(0);
        var missing =
                run(
                        variables.replace("http://" + dead, server.endpoint().toString()),
                        command + "third");

        assertThat(tls.requests())
                .isNotEmpty()
                .allSatisfy(request ->
                        assertThat(request.headers().toString()).contains("Credential=AKIASECOND"));
        assertThat(missing.err()).contains("the profile \"third\" does not exist");
    }

    @Test
    void assumesRoleThroughProxyWithCaBundleOfProfile() throws Exception {
        roleProfile(StsServer.ROLE);

        list("AWS_PROFILE=backup HTTPS_PROXY=%s http_proxy=%s".formatted(proxy.url(), dead))
                .expect(0);

        assertThat(sts.requests())
                .singleElement()
                .asString()
                .contains("Action=AssumeRole&", "ExternalId=agreed", "Credential=AKIABASE");
        assertSignedWithRole();
        assertThat(proxy.ports()).containsOnly(sts.port(), tls.endpoint().getPort());
    }

    @Test
    void assumesRoleWithWebIdentity() throws Exception {
        var token = Files.writeString(directory.resolve("token"), "the-jwt");

        list(trust
                        + "https_proxy=%s AWS_ROLE_ARN=%s AWS_WEB_IDENTITY_TOKEN_FILE=%s"
                                .formatted(proxy.url(), StsServer.ROLE, token))
                .expect(0);
        profiles(
                "[default]\nrole_arn = %s\nweb_identity_token_file = %s\n"
                        .formatted(StsServer.ROLE, token));
        list(trust).expect(0);

        assertThat(sts.requests())
                .hasSize(2)
                .allSatisfy(request ->
                        assertThat(request)
                                .contains(
                                        "Action=AssumeRoleWithWebIdentity",
                                        "WebIdentityToken=the-jwt"));
        assertSignedWithRole();
        assertThat(proxy.ports()).containsOnly(sts.port(), tls.endpoint().getPort());
    }

    @Test
    void acceptsProfileThatIsItsOwnSource() throws Exception {
        profiles(
                "[default]\nrole_arn = %s\nsource_profile = default\naws_access_key_id = AKIAOWN\naws_secret_access_key = own-secret\n"
                        .formatted(StsServer.ROLE));

        list(trust).expect(0);

        assertThat(sts.requests()).singleElement().asString().contains("Credential=AKIAOWN");
        assertSignedWithRole();
    }

    @Test
    void namesCredentialSourceThatFailed() throws Exception {
        roleProfile("arn:aws:iam::123456789012:role/other");
        var source = "cannot get credentials from the AWS profile \"backup\": ";

        list("AWS_PROFILE=backup")
                .expectRefusal(11, source + "STS returned 403 AccessDenied (not authorized)");
        list("AWS_PROFILE=backup AWS_ENDPOINT_URL_STS=https://" + dead)
                .expectRefusal(11, source + "cannot reach STS", dead, "Connection refused");
        list("AWS_PROFILE=backup HTTPS_PROXY=" + dead)
                .expectRefusal(
                        11, "cannot reach the proxy", "to STS for the AWS profile \"backup\"");
        list("AWS_PROFILE=absent").expectRefusal(11, "the profile \"absent\" does not exist");
        list("AWS_ROLE_ARN=%s AWS_WEB_IDENTITY_TOKEN_FILE=/absent".formatted(StsServer.ROLE))
                .expectRefusal(11, "AWS_WEB_IDENTITY_TOKEN_FILE", "/absent");
        profiles("[default]\nrole_arn = a\nsource_profile = default\n");
        list(trust).expectRefusal(11, "source_profile leads back");
        assertThat(tls.requests()).isEmpty();
    }

    @Test
    void refusesProfileOfAwsLoginInsteadOfUsingTheContainersRole() throws Exception {
        profiles("[profile jane]\nlogin_session = arn:aws:iam::123456789012:user/jane\n");
        String container = trust + "AWS_CONTAINER_CREDENTIALS_FULL_URI=http://" + dead;

        list(container + " AWS_DEFAULT_PROFILE=jane")
                .expectRefusal(
                        11,
                        "cannot log in with login_session",
                        "eval \"$(aws configure export-credentials --format env --profile jane)\"");
        list(container)
                .expectRefusal(
                        11,
                        "cannot get credentials from the container's role",
                        "Connection refused");

        assertThat(tls.requests()).isEmpty();
    }

    @Test
    void namesProxyThatFailed() throws Exception {
        var proxyAt = KEYS + trust + "HTTPS_PROXY=http://ops:hunter@";

        list(proxyAt + dead)
                .expectRefusal(
                        11,
                        "cannot reach the proxy http://%s (from HTTPS_PROXY)".formatted(dead),
                        "Connection refused");
        assertThat(list(KEYS + trust + "http_proxy=ops:hunter@" + dead).expect(0).err())
                .doesNotContain("hunter");
        list(proxyAt + proxy.address()).expectRefusal(11, "(from HTTPS_PROXY) returned 407");
        list(proxyAt + "no host").expectRefusal(2, "HTTPS_PROXY is not the URL of an HTTP proxy");
        list(proxyAt + dead + " NO_PROXY=example.com,127.0.0.1").expect(0);
    }

    @Test
    void usesHttpProxyForHttpStore() throws Exception {
        var port = server.endpoint().getPort();

        run(
                        KEYS + "HTTP_PROXY=%s HTTPS_PROXY=%s".formatted(proxy.url(), dead),
                        "backup list --store s3://backups/empty --s3-path-style --s3-endpoint"
                                + " http://%s:%d".formatted(S3Server.PROXIED_HOST, port))
                .expect(0);

        assertThat(proxy.ports()).containsOnly(port);
    }

    @Test
    void kitReachesTheStoreOnAMachineWithoutItsCaFile(@TempDir Path files) throws Exception {
        Path ca = Files.copy(certificate.pemFile(), files.resolve("ca.pem"));
        Path spec = files.resolve("dev.yaml");
        Files.writeString(
                spec,
                """
                apiVersion: quorate.dev/v1
                kind: EtcdCluster
                metadata: {name: dev}
                spec:
                  version: 3.6.18
                  members: 1
                  hosts: [{name: a, local: true}]
                  backup:
                    store: s3://backups/kit
                    s3: {endpoint: "%s", region: us-east-1, pathStyle: true, caFile: %s}
                """
                        .formatted(tls.endpoint(), ca));
        String kit = " --yes --recovery-kit " + files.resolve("dev.kit");
        run(KEYS, "cluster create -f " + spec + kit).expect(0);
        Files.delete(ca);
        String elsewhere = KEYS + "QUORATE_HOME=" + files.resolve("home");

        run(elsewhere, "dr recover-manager" + kit).expect(0);

        assertThat(run(elsewhere, "backup now -c dev").expect(0).err()).doesNotContain("outdated");

        Files.writeString(ca, Files.readString(certificate.pemFile()).repeat(2));
        assertThat(
                        run(KEYS, "dr drill --recovery-kit " + files.resolve("dev.kit"))
                                .expect(12)
                                .err())
                .contains("the CA or the settings of the backup store have changed");
    }

    @Test
    void recordsAnEndpointWithAPathInTheSpecAndTheKit(@TempDir Path work) throws Exception {
        String keys =
                "AWS_ACCESS_KEY_ID=%s AWS_SECRET_ACCESS_KEY=%s "
                        .formatted(S3Server.ACCESS_KEY_ID, S3Server.SECRET_ACCESS_KEY);
        Path kit = work.resolve("prod.kit");
        try (var gateway = S3Server.startBelow(work.resolve("s3"), "/storage/v1");
                var etcd =
                        UnmanagedEtcd.start(
                                "3.6.18", work.resolve("etcd"), 1, UnmanagedEtcd.Transport.PLAIN)) {
            gateway.createBucket("backups");
            String url = gateway.endpoint() + "/storage/v1";
            etcd.etcdctl("put", "key", "value");

            run(
                            keys + "AWS_REGION=eu_1 AWS_ENDPOINT_URL=" + url + "/",
                            "cluster adopt -c prod --yes --store s3://backups --s3-path-style --endpoints %s --recovery-kit %s"
                                    .formatted(etcd.urls().getFirst(), kit))
                    .expect(0);

            assertThat(quorate.stateRoot().resolve("clusters/prod/cluster.yaml"))
                    .content()
                    .contains(url, "eu_1");
            assertThat(kit).content().contains(url, "eu_1");
            run(keys, "backup now -c prod").expect(0);
            run(keys, "backup list -c prod --store s3://backups --s3-endpoint " + url).expect(0);
            run(
                            keys + "QUORATE_HOME=" + work.resolve("new"),
                            "restore run --latest --yes --recovery-kit %s --to-file %s"
                                    .formatted(kit, work.resolve("prod.db")))
                    .expect(0);
        }
    }

    @Test
    void namesVariableThatHoldsTheSetting() throws Exception {
        var command = "backup list --store s3://backups/empty --s3-path-style";

        run(KEYS + "AWS_ENDPOINT_URL=http://" + dead, command)
                .expectRefusal(11, dead, "host and port in AWS_ENDPOINT_URL,");
        list(KEYS + "AWS_CA_BUNDLE=/absent").expectRefusal(2, "/absent", "set AWS_CA_BUNDLE to");
        run(
                        KEYS + "AWS_CA_BUNDLE=/absent AWS_ENDPOINT_URL_S3=" + tls.endpoint(),
                        command + " --s3-ca " + certificate.pemFile())
                .expect(0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"http://ops:hunter^@127.0.0.1:1", "http://ops:hunter@127.0.0.1:1"})
    void refusesUrlWithPasswordWithoutRepeatingIt(String url) throws Exception {
        var command = "backup list -v --store s3://backups/empty";
        var refusal = " must not contain a user or password";

        run(KEYS + "AWS_ENDPOINT_URL=" + url, command)
                .expectRefusal(2, "AWS_ENDPOINT_URL" + refusal);
        list("AWS_CONTAINER_CREDENTIALS_FULL_URI=" + url).expectRefusal(2, "FULL_URI" + refusal);
        run("QUORATE_STATE=" + url.replace("http://", ""), "cluster list -v")
                .expectRefusal(2, "QUORATE_STATE is not");
        roleProfile(StsServer.ROLE);
        list("AWS_PROFILE=backup AWS_ENDPOINT_URL_STS=" + url)
                .expectRefusal(2, "AWS_ENDPOINT_URL_STS" + refusal);
    }

    @Test
    void daemonLogsInvalidEndpointWithoutItsPassword(@TempDir Path work) throws Exception {
        run(KEYS, "certs signing-key --to-file " + work.resolve("key")).expect(0);
        register(work, "");
        var env = List.of("env", "AWS_ENDPOINT_URL_S3=http://ops:hunter^@" + dead);

        var daemon = quorate.startThrough(env, "daemon", "run", "-v", "--listen", "off");
        try {
            assertThat(
                            daemon.awaitCondition(() ->
                                    daemon.errors()
                                            .contains("AWS_ENDPOINT_URL_S3 must not contain")))
                    .isTrue();
        } finally {
            daemon.kill();
        }

        assertThat(daemon.errors()).doesNotContain("hunter", "internal error");
    }

    @Test
    void endpointOfTheNewStoreDoesNotMarkAFormerBucketOfTheSameName(@TempDir Path work)
            throws Exception {
        String variables = KEYS + "AWS_ENDPOINT_URL=" + server.endpoint();
        String kit = " --recovery-kit " + work.resolve("dev.kit");
        run(
                        variables,
                        "cluster create dev --local 1 --yes --s3-path-style --store"
                                + " s3://backups/moved"
                                + kit)
                .expect(0);
        // What a move from AWS leaves: an address without an endpoint.
        Files.writeString(
                quorate.stateRoot().resolve("clusters/dev/records/former-stores.json"),
                """
                {"format": 1, "stores": [
                  {"settings": {"store": "s3://backups/moved", "s3-path-style": "true"}, "marked": false}]}
                """);

        assertThat(run(variables, "backup now -c dev").err()).contains("leads to the new store");

        assertThat(run(variables, "cluster status -c dev -o json").out())
                .contains("FormerStoreUnmarked");
    }

    @Test
    void connectsToEtcdWithoutProxy() throws Exception {
        var port = dead.substring(dead.indexOf(':') + 1);
        var properties =
                "-DsocksProxyHost=127.0.0.1 -DsocksProxyPort=%1$s -DsocksNonProxyHosts= -Dhttps.proxyHost=127.0.0.1 -Dhttps.proxyPort=%1$s -Dhttp.nonProxyHosts="
                        .formatted(port);
        var proxies =
                "HTTPS_PROXY=%1$s http_proxy=%1$s GRPC_PROXY_EXP=%1$s QUORATE_JAVA_OPTS=%2$s"
                        .formatted(dead, properties);

        run(proxies, "cluster create dev --local 1 --etcd-version " + "3.6.18").expect(0);
        run(proxies, "etcdctl -c dev -- put key value").expect(0);
        run(proxies, "backup now -c dev").expect(0);
        run(proxies, "certs status -c dev").expect(0);
        run(proxies, "restore run -c dev --latest --as copy --local 1 --yes").expect(0);
    }

    @Test
    void listsClustersOfStoreInEmptyStateDirectory() throws Exception {
        var store =
                " --store s3://backups/listed --s3-path-style --s3-endpoint " + server.endpoint();
        quorate.create("dev", 1, "3.6.18");
        run(KEYS, "backup now -c dev --no-encryption" + store).expect(0);
        Files.writeString(
                Files.createDirectories(directory.resolve("data/backups/listed/other"))
                        .resolve("file"),
                "");
        var empty = KEYS + "QUORATE_HOME=" + directory.resolve("empty");

        var listed = run(empty, "backup list" + store).expect(3);

        assertThat(listed.out()).matches("CLUSTER +BACKUPS +NEWEST\ndev +1 +20.*\n");
        String withoutKit =
                listed.err()
                        .replaceFirst("(?s).* quorate (.*?) +# or without a kit.*", "$1")
                        .replace(" --trust FINGERPRINT", "");
        assertThat(run(empty, withoutKit).expect(3).out()).contains("REVISION");
    }

    @Test
    void savedCommandNeedsOnlyTheCredentialsAndTheIdentity(@TempDir Path work) throws Exception {
        Path identity = work.resolve("identity");
        AgeKeys.generate(identity);
        profiles("[profile lost]\nregion = eu-north-1\n");
        String variables = KEYS + trust + "AWS_PROFILE=lost AWS_ENDPOINT_URL=" + tls.endpoint();
        String output;
        try (var etcd =
                UnmanagedEtcd.start(
                        "3.6.18", work.resolve("etcd"), 1, UnmanagedEtcd.Transport.PLAIN)) {
            etcd.etcdctl("put", "key", "value");
            output =
                    run(
                                    variables,
                                    "cluster adopt -c prod --yes --store s3://backups/saved --endpoints %s --recipient %s"
                                            .formatted(
                                                    etcd.urls().getFirst(),
                                                    AgeKeys.recipientOf(identity)))
                            .expect(0)
                            .out();
            profiles("");
            run(KEYS, "backup now -c prod").expect(0);
        }
        assertThat(output)
                .contains(
                        "AWS_ACCESS_KEY_ID",
                        "a copy of " + certificate.pemFile(),
                        "--s3-region eu-north-1");
        assertThat(directory.resolve("data/backups/saved/prod/cluster.json"))
                .content()
                .contains(tls.endpoint().toString(), "eu-north-1")
                .doesNotContain("any-secret");

        String saved =
                output.replaceFirst("(?s).*\n  quorate ", "")
                        .strip()
                        .replace(" FILE", " " + identity)
                        .replace("prod.db", work.resolve("prod.db").toString());
        run(KEYS + "QUORATE_HOME=" + work.resolve("new"), saved).expect(0);

        assertThat(work.resolve("prod.db")).isNotEmptyFile();
    }

    @Test
    void storesTheEnvironmentsEndpointForBothStoresOfASpecFile(@TempDir Path work)
            throws Exception {
        try (var etcd =
                UnmanagedEtcd.start(
                        "3.6.18", work.resolve("etcd"), 1, UnmanagedEtcd.Transport.PLAIN)) {
            Path file =
                    Files.writeString(
                            work.resolve("prod.yaml"),
                            """
                            apiVersion: quorate.dev/v1
                            kind: EtcdCluster
                            metadata: {name: prod}
                            spec:
                              external: {endpoints: ["%s"]}
                              backup: {store: "s3://backups/first", secondary: {store: "s3://backups/second"}, encryption: {enabled: false}}
                            """
                                    .formatted(etcd.urls().getFirst()));
            run(
                            KEYS + "AWS_ENDPOINT_URL_S3=" + server.endpoint(),
                            "cluster create --yes -f " + file)
                    .expect(0);
            assertThat(
                            run(
                                            KEYS + "AWS_REGION=eu-west-3",
                                            "cluster apply -c prod --dry-run -f " + file)
                                    .expect(0)
                                    .out())
                    .contains("is up to date");
        }

        assertThat(Files.readAllLines(quorate.stateRoot().resolve("clusters/prod/cluster.yaml")))
                .filteredOn(line -> line.contains(server.endpoint().toString()))
                .hasSize(2);
    }

    @Test
    void keepsStoredServerSettingsUntilAnotherServerIsNamed(@TempDir Path work) throws Exception {
        run(KEYS, "certs signing-key --to-file " + work.resolve("key")).expect(0);
        String endpoint = "AWS_ENDPOINT_URL=" + tls.endpoint();
        String first = register(work, trust + "AWS_REGION=GRA " + endpoint);
        assertThat(first).contains(tls.endpoint().toString(), "GRA", "caFile");

        assertThat(register(work, "")).isEqualTo(first);
        assertThat(register(work, "AWS_REGION=SBG " + endpoint))
                .isEqualTo(first.replace("GRA", "SBG"));
        assertThat(register(work, "AWS_ENDPOINT_URL=" + server.endpoint()))
                .contains(server.endpoint().toString())
                .doesNotContain("SBG", "caFile");
    }

    /// Registers the same file, and returns the stored spec.
    private String register(Path work, String variables) throws Exception {
        Path file =
                Files.writeString(
                        work.resolve("kept.yaml"),
                        """
                        apiVersion: quorate.dev/v1
                        kind: EtcdCluster
                        metadata: {name: kept}
                        spec:
                          external: {endpoints: ["http://127.0.0.1:1"]}
                          backup: {store: "s3://backups/kept"}
                        """);
        run(
                        KEYS + variables,
                        "cluster adopt -f %s --signing-key %s".formatted(file, work.resolve("key")))
                .expect(0);
        return Files.readString(quorate.stateRoot().resolve("clusters/kept/cluster.yaml"));
    }
}
