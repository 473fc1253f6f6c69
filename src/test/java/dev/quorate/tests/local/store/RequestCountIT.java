package dev.quorate.tests.local.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.format.StoredInput;
import dev.quorate.backup.repository.HourlyHistory;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.S3Keys;
import dev.quorate.backup.store.StoreRequests;
import dev.quorate.backup.store.StoreRequests.Kind;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.store.TestStoreSettings;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.spec.value.S3Address;
import dev.quorate.manager.spec.value.S3Options;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.tests.support.FaultyProxy;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.S3Server;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;

/// Counts the S3 requests of commands on a repository of one day and of two weeks.
@Timeout(600)
class RequestCountIT {
    private static final Map<String, String> CREDENTIALS =
            Map.of("AWS_ACCESS_KEY_ID", "any", "AWS_SECRET_ACCESS_KEY", "any");

    @RegisterExtension private static final Quorate OWNER = Quorate.forTheClass(CREDENTIALS);
    @RegisterExtension private static final Quorate NEW_MACHINE = Quorate.forTheClass(CREDENTIALS);

    @Test
    void requestsDoNotGrowWithTheRepository(@TempDir Path root) throws Exception {
        try (var server = S3Server.startWithoutSignatures(root.resolve("s3"));
                var proxy = FaultyProxy.inFrontOf(server.endpoint())) {
            server.createBucket("backups");
            var cluster = OWNER.create("prod", 1, "3.6.18");
            OWNER.succeed("cluster", "apply", "-c", "prod", "--no-encryption", "--yes");
            var key = SigningKey.load(cluster.directory().resolve("pki/signer/key.pem"));
            // After the generated history, the cluster's first backup would be suspect.
            run(OWNER, proxy, "backup now");
            var bucket = new StoreAddress.Directory(root.resolve("s3/data/backups"));
            try (var files = Stores.open(bucket)) {
                var start = Instant.now().truncatedTo(ChronoUnit.HOURS).minus(Duration.ofDays(15));
                var history =
                        new HourlyHistory(
                                files,
                                "prod",
                                key,
                                Files.createDirectory(root.resolve("work")),
                                start);

                history.pass(24);
                var young = count(proxy, key);
                history.pass(13 * 24);
                var old = count(proxy, key);

                assertThat(old).isEqualTo(young);
                // A backup needs the most, because it checks the owner before each write.
                assertThat(old.values()).allMatch(requests -> requests <= 28);
            }
        }
    }

    @Test
    void fetchesEachFooterOnceAndCountsEveryRequest(@TempDir Path root) throws Exception {
        try (var server = S3Server.startWithoutSignatures(root.resolve("s3"));
                var proxy = FaultyProxy.inFrontOf(server.endpoint())) {
            server.createBucket("counted");
            var options =
                    new S3Options(
                            Optional.of(proxy.endpoint()),
                            Optional.empty(),
                            true,
                            Optional.empty());
            var address = new S3Address("counted", "", options);
            var settings =
                    TestStoreSettings.withKeys(StoreSettings.DEFAULT, new S3Keys("any", "any"));
            var key = new ObjectKey("prod/log/b");
            try (var store = Stores.open(address, settings)) {
                for (String name : List.of("a", "b", "c")) {
                    store.put(
                            new ObjectKey("prod/log/" + name),
                            ObjectSource.of(new byte[100]),
                            PutCondition.ALWAYS);
                }
                int before = proxy.requests().size();
                assertThat(StoredInput.read(store, key, 90, 10)).hasSize(10);
                assertThat(proxy.requests()).hasSize(before + 1);

                assertThat(store.listAfter("prod/log/", key)).hasSize(1);
                assertThat(proxy.requests().getLast().target()).contains("start-after=");
                assertThat(store.list("prod/log/", 1)).hasSize(3);

                var refused = new AtomicBoolean();
                proxy.setBehavior(request ->
                        refused.getAndSet(true)
                                ? new FaultyProxy.Action.Forward(request)
                                : new FaultyProxy.Action.Answer(503, "SlowDown"));
                store.delete(key);
            }

            Map<StoreRequests.Counter, Long> totals = StoreRequests.totals();
            Map<Kind, Long> counted =
                    totals.keySet().stream()
                            .filter(counter -> counter.store().equals("s3://counted"))
                            .collect(Collectors.toMap(StoreRequests.Counter::kind, totals::get));
            assertThat(counted)
                    .isEqualTo(Map.of(Kind.PUT, 3L, Kind.GET, 1L, Kind.LIST, 5L, Kind.DELETE, 2L));
            assertThat(proxy.requests()).hasSize(11);
        }
    }

    private static Map<String, Integer> count(FaultyProxy proxy, SigningKey key) throws Exception {
        // The daemon would have read the generated records as they were written.
        run(OWNER, proxy, "restore plan --latest");
        run(OWNER, proxy, "backup now");
        run(OWNER, proxy, "restore plan --latest");
        var counts = new LinkedHashMap<String, Integer>();
        var trust = " --trust " + key.verifyingKey().fingerprint();
        for (var command : List.of("backup list", "restore plan --latest")) {
            counts.put(command, run(OWNER, proxy, command));
            counts.put("new machine: " + command, run(NEW_MACHINE, proxy, command + trust));
        }

        counts.put("backup now", run(OWNER, proxy, "backup now"));
        return counts;
    }

    /// Returns the number of requests, without the further pages of listings.
    private static int run(Quorate quorate, FaultyProxy proxy, String command) throws Exception {
        var arguments = new ArrayList<>(List.of(command.split(" ")));
        arguments.addAll(List.of("-c", "prod", "--store", "s3://backups", "--s3-path-style"));
        arguments.addAll(List.of("--s3-endpoint", proxy.endpoint().toString()));
        proxy.clearRequests();
        quorate.succeedInSubprocess(arguments.toArray(String[]::new));
        return (int)
                proxy.requests().stream()
                        .filter(request -> !request.target().contains("continuation-token"))
                        .count();
    }
}
