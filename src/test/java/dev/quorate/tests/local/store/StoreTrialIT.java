package dev.quorate.tests.local.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.OperatorException;
import dev.quorate.app.backup.StoreTrial;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.S3Keys;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.backup.store.TestStoreSettings;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.manager.spec.value.S3Address;
import dev.quorate.manager.spec.value.S3Options;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.FaultyProxy;
import dev.quorate.tests.support.FaultyProxy.Action;
import dev.quorate.tests.support.FaultyProxy.Request;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.S3Server;
import dev.quorate.tests.support.UnmanagedEtcd;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/// Takes away each thing that backups and restores need from a store, and checks that an adoption
/// names it.
@Timeout(300)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class StoreTrialIT {
    @RegisterExtension
    static final Quorate QUORATE =
            Quorate.forTheClass(Map.of("AWS_ACCESS_KEY_ID", "any", "AWS_SECRET_ACCESS_KEY", "any"));

    private static final FaultyProxy.Behavior DENY = _ -> new Action.Answer(403, "AccessDenied");
    private static final StoreOpener STORES =
            (address, settings) ->
                    Stores.open(
                            address,
                            TestStoreSettings.withKeys(settings, new S3Keys("any", "any")));

    private final S3Server server;
    private final FaultyProxy proxy;
    private int testNumber;

    StoreTrialIT(@TempDir Path directory) throws IOException {
        server = S3Server.startWithoutSignatures(directory);
        server.createBucket("backups");
        proxy = FaultyProxy.inFrontOf(server.endpoint());
    }

    @BeforeEach
    void useNewPrefix() {
        testNumber++;
        proxy.clearRequests();
    }

    @AfterAll
    void stop() throws IOException {
        proxy.close();
        server.close();
    }

    private StoreAddress address() {
        return new S3Address(
                "backups",
                "place-" + testNumber,
                new S3Options(
                        Optional.of(proxy.endpoint()), Optional.of("GRA"), true, Optional.empty()));
    }

    private void inject(Predicate<Request> when, FaultyProxy.Behavior how) {
        proxy.setBehavior(
                request -> when.test(request) ? how.on(request) : new Action.Forward(request));
    }

    private static Predicate<Request> is(String pattern) {
        return request -> request.toString().matches(pattern);
    }

    private List<String> runTrial() throws Exception {
        var warnings = new ArrayList<String>();
        new StoreTrial(STORES, address(), "prod").run(new WarningCollector(warnings));
        return warnings;
    }

    private void assertRefused(String... words) {
        assertThatThrownBy(this::runTrial)
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        failed ->
                                assertThat(failed.problem())
                                        .contains(words)
                                        .doesNotContain("x-amz-server-side-encryption"));
    }

    private void assertNothingIsLeft() throws IOException {
        proxy.setBehavior(Action.Forward::new);
        try (var store = STORES.open(address())) {
            assertThat(store.list("")).isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "PUT .*, write an object, s3:PutObject",
        "GET .*/document.json, read an object, s3:GetObject",
        "POST .*uploads, write a large object, s3:PutObject",
        "GET .*continuation-token.*, list objects, s3:ListBucket"
    })
    void namesTheDeniedRequest(String request, String action, String permission) throws Exception {
        inject(is(request), DENY);

        assertRefused(action, permission);
        assertNothingIsLeft();
    }

    @Test
    void refusesAStoreThatCannotReplaceObjects() {
        inject(is("PUT .*").and(request -> !request.has("If-None-Match")), DENY);

        assertRefused("cannot replace an object");
    }

    @Test
    void refusesAStoreThatIgnoresRanges() {
        proxy.setBehavior(request -> new Action.Forward(request.without("Range")));

        assertRefused("cannot read part of an object", "returned range");
    }

    @Test
    void refusesAGatewayThatLimitsRequests() {
        inject(request -> request.body().length() > 1 << 20, _ -> new Action.Answer(413, ""));

        assertRefused("cannot write a large object", "413");
    }

    @Test
    void refusesAStoreWithoutListObjectsV2() {
        proxy.setBehavior(request ->
                new Action.Forward(
                        new Request(
                                request.method(),
                                request.target().replace("list-type=2&", ""),
                                request.headers(),
                                request.body())));

        assertRefused("cannot list objects", "no continuation token");
    }

    @Test
    void warnsWithoutDeletesAndCleansUpOnARerun() throws Exception {
        inject(is("DELETE .*"), DENY);
        assertThat(runTrial())
                .singleElement()
                .asString()
                .contains("retention cannot delete", "s3:DeleteObject");

        proxy.setBehavior(Action.Forward::new);
        assertThat(runTrial()).isEmpty();
        assertNothingIsLeft();
    }

    /// As on AWS, the policy applies to PutObject and CreateMultipartUpload.
    private static Action demandAes256(Request request) {
        String header = "x-amz-server-side-encryption";
        if (is("PUT [^?]*|POST .*uploads").test(request)
                && !request.headers().contains(header + ": AES256")) {
            return DENY.on(request);
        }
        return new Action.Forward(request.without(header));
    }

    @Test
    void adoptsAndRestoresInRegionGraOnceTheDemandedHeaderIsSet(@TempDir Path directory)
            throws Exception {
        proxy.setBehavior(StoreTrialIT::demandAes256);
        try (var etcd =
                UnmanagedEtcd.start(
                        "3.6.18", directory.resolve("etcd"), 1, UnmanagedEtcd.Transport.PLAIN)) {
            var adopt = new ArrayList<>(List.of("cluster", "adopt", "-c", "prod", "--yes"));
            adopt.addAll(etcd.adoptFlags());
            adopt.addAll(address().arguments());
            adopt.add("--no-encryption");

            assertThat(run(String.join(" ", adopt) + " --dry-run").expect(0).err())
                    .contains("a dry run does not try to write");
            assertOnlyRead();

            CommandRun refused = QUORATE.start(adopt.toArray(String[]::new)).await();
            refused.expectRefusal(11, "use --s3-sse AES256", "Nothing was registered.");
            assertThat(QUORATE.stateRoot().resolve("clusters/prod")).doesNotExist();

            adopt.addAll(List.of("--s3-sse", "AES256"));
            CommandRun adopted = QUORATE.succeedInSubprocess(adopt.toArray(String[]::new));
            assertThat(adopted.out() + adopted.err())
                    .contains("--s3-region GRA", "--s3-sse AES256");
            QUORATE.succeedInSubprocess(
                    "restore",
                    "run",
                    "-c",
                    "prod",
                    "--latest",
                    "--to-file",
                    directory.resolve("prod.db").toString());
            assertThat(proxy.requests())
                    .allMatch(request ->
                            request.headers().toString().contains("/GRA/s3/aws4_request"));
            assertChangedStoresAreTried(directory);
        }
    }

    private static void assertChangedStoresAreTried(Path directory) throws Exception {
        String spec = Files.readString(QUORATE.stateRoot().resolve("clusters/prod/cluster.yaml"));
        Path file = directory.resolve("changed.yaml");
        String[] apply = {"cluster", "apply", "-c", "prod", "-f", file.toString(), "--yes"};

        Files.writeString(file, spec.replaceFirst(" +sse: .*\n", ""));
        QUORATE.start(apply).await().expectRefusal(11, "use --s3-sse AES256");

        Files.writeString(
                file,
                spec.replace(
                        "  backup:\n",
                        "  backup:\n    secondary: {store: \"file://%s/absent\"}\n"
                                .formatted(directory)));
        assertThat(QUORATE.succeedInSubprocess(apply).err())
                .contains("copies to the secondary store will fail");
    }

    @Test
    void warnsAtTheCreationOfAManagedClusterAndRefusesAChange(@TempDir Path directory)
            throws Exception {
        proxy.setBehavior(StoreTrialIT::demandAes256);
        Path file =
                writeSpec(
                        directory,
                        "managed",
                        "version: 3.6.18, members: 1, hosts: [{name: h1, local: true, address: 127.0.0.1, clientPort: %d, peerPort: %d, dataDir: '%s'}]"
                                .formatted(
                                        TestPorts.free(),
                                        TestPorts.free(),
                                        QUORATE.stateRoot().resolve("data/managed")));
        assertThat(run("cluster create --dry-run -f " + file).expect(0).err())
                .contains("a dry run does not try to write");
        assertOnlyRead();
        assertThat(run("cluster create -f " + file).expect(0).err())
                .contains("backups may fail", "s3.sse to AES256");

        Files.writeString(file, Files.readString(file).replace("/place-", "/moved-"));
        String apply = "cluster apply -c managed --confirm managed -f " + file;
        run(apply).expectRefusal(11, "s3.sse to AES256");
        assertThat(QUORATE.stateRoot().resolve("clusters/managed/cluster.yaml"))
                .content()
                .doesNotContain("/moved-");
        inject(is("GET .*moved-.*"), DENY);
        run(apply + " --dry-run").expectRefusal(11, "cannot list objects");
    }

    @Test
    void triesTheStoreOfAGivenKeyUntilItHasARepository(@TempDir Path directory) throws Exception {
        Path key = directory.resolve("key.pem");
        QUORATE.succeed("certs", "signing-key", "--to-file", key.toString());
        String register =
                "cluster adopt --signing-key %s -f %s"
                        .formatted(
                                key,
                                writeSpec(
                                        directory,
                                        "pod",
                                        "external: {endpoints: ['http://127.0.0.1:1']}"));
        proxy.setBehavior(StoreTrialIT::demandAes256);
        assertThat(run(register).expect(0).err()).contains("backups may fail", "s3.sse to AES256");

        assertNothingIsLeft();
        try (var store = STORES.open(address())) {
            store.put(
                    new ObjectKey("pod/cluster.json"),
                    ObjectSource.of(new byte[1]),
                    PutCondition.ALWAYS);
        }
        proxy.clearRequests();
        assertThat(run(register).expect(0).err()).doesNotContain("may fail");
        assertOnlyRead();
    }

    private Path writeSpec(Path directory, String name, String fields) throws IOException {
        return Files.writeString(
                directory.resolve("spec.yaml"),
                """
                apiVersion: quorate.dev/v1
                kind: EtcdCluster
                metadata: {name: %s}
                spec: {%s, backup: {store: '%s', s3: {endpoint: '%s', pathStyle: true}, encryption: {enabled: false}}}
                """
                        .formatted(name, fields, address(), proxy.endpoint()));
    }

    private void assertOnlyRead() {
        assertThat(proxy.requests()).isNotEmpty().allMatch(is("(GET|HEAD) .*"));
    }

    private static CommandRun run(String command) throws Exception {
        return QUORATE.start(command.split(" ")).await();
    }
}
