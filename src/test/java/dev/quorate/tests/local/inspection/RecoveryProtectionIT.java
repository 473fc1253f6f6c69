package dev.quorate.tests.local.inspection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.io.DurableFiles;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecDiff;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.MemberProcess;
import dev.quorate.tests.support.S3Server;
import dev.quorate.tests.support.StoredKey;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/// Tests that a restored cluster is as protected as its source, by following the suggested
/// commands.
class RecoveryProtectionIT {
    private static final String OTHER_SETTINGS =
            """
              etcd: {quota: 1GiB, flags: {snapshot-count: 5000}}
              objectives: {rto: 10m}
              drills: {cron: "0 3 * * *"}
            """;

    @TempDir private Path directory;
    private InProcessCli quorate;
    private EncryptionFixture keys;

    @BeforeEach
    void createKeys() throws Exception {
        quorate = new InProcessCli(directory.resolve("home"));
        keys = EncryptionFixture.in(directory);
    }

    @AfterEach
    void stopMembers() {
        MemberProcess.killAll(directory);
    }

    private CommandRun run(InProcessCli by, String line) {
        return by.run(line.replace("--identity FILE", "--identity " + keys.identity()).split(" "));
    }

    private CommandRun succeed(String line) {
        return run(quorate, line).expect(0);
    }

    /// Returns the arguments of the restore command in the output.
    private static String suggestion(CommandRun run) {
        var found =
                Pattern.compile("(?m)quorate (restore .*?)(  #.*)?$")
                        .matcher(run.out() + run.err());
        assertThat(found.find()).as(run.toString()).isTrue();
        return found.group(1);
    }

    private static ClusterSpec spec(InProcessCli of, String name) {
        return new SpecReader(of.stateRoot().resolve("store"))
                .readStored(
                        of.stateRoot().resolve("clusters").resolve(name).resolve("cluster.yaml"))
                .orThrow();
    }

    private String backUp(String name) {
        return succeed("backup now -o json -c " + name).json().path("id").asString();
    }

    @Test
    void suggestedRestoreAfterQuorumLossKeepsProtection() throws Exception {
        System.setProperty("aws.accessKeyId", S3Server.ACCESS_KEY_ID);
        System.setProperty("aws.secretAccessKey", S3Server.SECRET_ACCESS_KEY);
        var server = S3Server.shared();
        server.createBucket("protection");
        var store =
                "    store: s3://protection/etcd\n    s3: {endpoint: '%s', region: us-east-1, pathStyle: true}\n"
                        .formatted(server.endpoint());
        succeed(
                "cluster create dev -f "
                        + keys.writeSpec(quorate.stateRoot(), 3, store + OTHER_SETTINGS));
        backUp("dev");
        for (var host : spec(quorate, "dev").hosts().subList(0, 2)) {
            MemberProcess.on(host.localDataDir()).orElseThrow().kill();
            DurableFiles.deleteTree(host.localDataDir().resolve("member"));
        }

        var suggested = suggestion(run(quorate, "cluster status -c dev"));
        assertThat(suggested)
                .isEqualTo("restore plan -c dev --latest --as dev-new --local 3 --identity FILE");
        var plan = succeed(suggested);
        assertThat(plan.out())
                .contains(
                        "Backups    s3://protection/etcd/dev-new, encrypted",
                        "~ hosts[local-1].dataDir: ")
                .doesNotContain("weakens");
        succeed(suggestion(plan) + " --yes");

        assertThat(SpecDiff.between(spec(quorate, "dev"), spec(quorate, "dev-new")))
                .allMatch(change -> change.field().startsWith("hosts["));
        assertThat(succeed("backup now -c dev-new").out())
                .contains("s3://protection/etcd/dev-new/");
        assertThat(suggestion(succeed("restore plan -c dev --latest")))
                .isEqualTo("restore run -c dev --latest --identity FILE --as dev-new2 --local 3");
    }

    @Test
    void restoreUnderSameNameContinuesTheRepository() throws Exception {
        var store = "file://" + Files.createDirectory(directory.resolve("store"));
        var file =
                keys.writeSpec(
                        quorate.stateRoot(), 1, "    store: " + store + "\n" + OTHER_SETTINGS);
        succeed("cluster create dev -f " + file);
        var original = spec(quorate, "dev");
        var old = backUp("dev");
        succeed("cluster destroy dev --confirm dev");

        var restored =
                succeed("restore run -c dev --latest --as dev --identity FILE --yes -f " + file);
        assertThat(restored.err())
                .containsPattern("Estimate .*, backup ")
                .containsPattern("Time .*, backup ")
                .contains("serves clients; a backup follows");
        var next = backUp("dev");

        var listed = succeed("backup list -c dev -o json").json();
        assertThat(listed.findValuesAsString("id")).contains(old, next);
        assertThat(listed.findValuesAsString("lineage").stream().distinct()).hasSize(2);
        succeed("backup verify --all -c dev --identity FILE");
        succeed(
                "restore run -c dev --identity FILE --to-backup %s --to-file %s"
                        .formatted(old, directory.resolve("old.db")));
        assertThat(succeed("restore plan -c dev --latest").out()).contains(next);

        // Another manager has the spec from the store, but not the signing key.
        var other = new InProcessCli(directory.resolve("other"));
        var restore =
                "restore run -c dev --latest --identity FILE --yes --local 1 --store " + store;
        run(other, restore + " --as dev").expect(12);
        var trust = " --trust " + StoredKey.fingerprint(store.toString(), "dev");
        run(other, restore + trust + " --as dev").expectRefusal(6, "could not take backups");
        run(other, restore + trust + " --as elsewhere").expect(0);
        assertThat(SpecDiff.between(original, spec(other, "elsewhere")))
                .allMatch(change -> change.field().startsWith("hosts["));
        run(other, "backup now -c elsewhere").expect(0);
    }

    @Test
    void suggestedRestoreOfDestroyedClusterContinuesTheDefaultStore() {
        succeed("cluster create dev --local 1");
        var old = backUp("dev");
        succeed("cluster destroy dev --confirm dev");
        succeed(suggestion(run(quorate, "cluster status -c dev")));

        succeed(suggestion(succeed("restore plan -c dev --latest")) + " --yes");

        assertThat(succeed("restore plan -c dev --latest").out())
                .doesNotContain("Data loss  revisions");
        var next = backUp("dev");
        assertThat(succeed("backup list -c dev").out()).contains(old, next);
    }

    @Test
    void otherDataUnderADestroyedNameLeavesItsBackupsAlone() {
        succeed("cluster create dev --local 1");
        backUp("dev");
        succeed("cluster destroy dev --confirm dev");
        succeed("cluster create staging --local 1");
        backUp("staging");
        var file = directory.resolve("staging.db");
        succeed("restore run -c staging --latest --yes --to-file " + file);

        for (var source : List.of("-c staging --latest", "--from-file " + file)) {
            succeed("restore run %s --as dev --local 1 --yes".formatted(source));

            assertThat(succeed("backup now -c dev").out()).doesNotContain("/store/dev/");
            succeed("cluster destroy dev --confirm dev");
        }
    }

    @Test
    void restoresOntoIpv6Addresses() throws Exception {
        assumeTrue(
                NetworkInterface.getByInetAddress(InetAddress.ofLiteral("::1")) != null,
                "this machine has no IPv6");
        succeed("cluster create dev -f " + ipv6Spec("dev", 1));
        succeed("etcdctl -c dev -- put key value");
        backUp("dev");

        succeed("restore run -c dev --latest --yes --as again -f " + ipv6Spec("again", 3));

        succeed("etcdctl -c again -- del key");
        assertThat(succeed("restore keys -c dev --key key --latest --into again --yes").out())
                .contains("1 key");
        succeed("cluster status -c dev");
        succeed("certs renew -c again --yes");
        assertThat(succeed("cluster endpoints again").out()).contains("https://[::1]:");
    }

    private Path ipv6Spec(String name, int members) throws Exception {
        var text =
                new StringBuilder(
                        "apiVersion: quorate.dev/v1\nkind: EtcdCluster\nmetadata: {name: %s}\nspec:\n  members: %d\n  hosts:\n"
                                .formatted(name, members));
        for (int i = 1; i <= members; i++) {
            text.append(
                    "    - {name: h%d, local: true, address: '::1', clientPort: %d, peerPort: %d, dataDir: %s}\n"
                            .formatted(
                                    i,
                                    TestPorts.free(),
                                    TestPorts.free(),
                                    directory.resolve(name + i)));
        }
        return Files.writeString(directory.resolve(name + ".yaml"), text);
    }
}
