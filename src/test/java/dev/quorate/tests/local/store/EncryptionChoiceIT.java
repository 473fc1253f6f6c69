package dev.quorate.tests.local.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.certs.SigningKey;
import dev.quorate.tests.support.AgeKeys;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RunningCommand;
import dev.quorate.tests.support.S3Server;
import dev.quorate.tests.support.StoredSpec;
import dev.quorate.tests.support.UnmanagedEtcd;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/// Tests each way in which backups first reach a bucket, and the store that an adoption needs.
class EncryptionChoiceIT {
    private static final String REFUSED = "cannot upload unencrypted backups to s3://";
    private static final String OFF = "encryption:\n      enabled: false\n";
    private static final String WARNING = "EncryptionUndecided";
    private static final Duration DEADLINE = Duration.ofMinutes(2);
    private static final List<String> CREDENTIALS =
            List.of(
                    "env",
                    "AWS_ACCESS_KEY_ID=" + S3Server.ACCESS_KEY_ID,
                    "AWS_SECRET_ACCESS_KEY=" + S3Server.SECRET_ACCESS_KEY);

    @TempDir private static Path shared;
    private static S3Server server;
    private static UnmanagedEtcd etcd;
    private static int buckets;

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();
    @TempDir private Path directory;
    private String bucket;

    @BeforeAll
    static void start() throws Exception {
        System.setProperty("aws.accessKeyId", S3Server.ACCESS_KEY_ID);
        System.setProperty("aws.secretAccessKey", S3Server.SECRET_ACCESS_KEY);
        server = S3Server.start(shared.resolve("s3"));
        etcd =
                UnmanagedEtcd.start(
                        "3.6.18", shared.resolve("etcd"), 1, UnmanagedEtcd.Transport.PLAIN);
        etcd.etcdctl("put", "secret", "value");
    }

    @AfterAll
    static void stop() {
        etcd.close();
        server.close();
    }

    @BeforeEach
    void createBucket() throws IOException {
        bucket = "bucket-" + ++buckets;
        server.createBucket(bucket);
    }

    @Test
    void adoptionChangesNothingUntilItHasAStoreAndAKit() throws Exception {
        run(adopt(""))
                .expectRefusal(2, "needs a backup store", "--store ADDRESS --recovery-kit FILE");
        run(adopt(store("a") + " --dry-run")).expectRefusal(6, REFUSED);
        CommandRun refused = run(adopt(store("a"))).expectRefusal(6, REFUSED, "--no-encryption");

        assertThat(objects("")).isEmpty();
        assertThat(quorate.stateRoot().resolve("clusters/prod")).doesNotExist();

        String printed =
                refused.err()
                        .replaceFirst(
                                "(?s).*?quorate (cluster adopt .*?) --recovery-kit FILE.*", "$1");
        run(printed + " --yes --recovery-kit " + directory.resolve("prod.kit")).expect(0);

        assertThat(objects("a")).contains("data.zst.age").doesNotContain("data.zst");
        assertThat(status("prod")).doesNotContain(WARNING);
    }

    @Test
    void clusterWithoutBackupsNeedsAStoreOnlyToTurnThemOn() throws Exception {
        run("cluster create -f " + adoptedSpec(""))
                .expectRefusal(2, "needs a backup store", "set backup.store");

        run("cluster create -f "
                        + adoptedSpec("snapshots: {enabled: false}, archive: {enabled: false}"))
                .expect(0);

        run("cluster apply -c prod --yes -f " + adoptedSpec(""))
                .expectRefusal(2, "needs a backup store");
    }

    @Test
    void earlierAdoptionWithoutAStoreContinues() throws Exception {
        run(adopt(" --store " + quorate.localStore())).expect(0);
        storeAsEarlierVersion(storedSpec("prod").replaceFirst(" +store: .*\n", ""));

        run(adopt("")).expect(0);
        run("cluster apply -c prod --yes -f " + adoptedSpec("retention: {keep: 9}")).expect(0);
    }

    @Test
    void choiceIsStoredAndInherited() throws Exception {
        String create = "cluster create -c prod --local 1 --etcd-version 3.6.18" + store("a");
        run(create).expectRefusal(6, REFUSED, "--recovery-kit FILE");
        run(create + " --no-encryption --recovery-kit " + directory.resolve("kit"))
                .expectRefusal(2, "cannot be used with --recovery-kit");
        assertThat(objects("")).isEmpty();

        run(create + " --no-encryption").expect(0);
        run("restore run -c prod --latest --as copy --local 1 --yes").expect(0);
        run("backup now -c copy").expect(0);

        assertThat(storedSpec("copy")).contains(OFF);
        assertThat(status("copy")).doesNotContain(WARNING);
        assertThat(objects("a/copy")).contains("data.zst");

        // The signed spec has the choice too.
        elsewhere("backup copy -c prod --trust " + fingerprint() + store("a") + target("b"))
                .expect(0);
    }

    @Test
    void existingRepositoryContinuesAndCanBeTakenOverAndRestored() throws Exception {
        run(adopt(store("a") + " --no-encryption")).expect(0);
        storeAsEarlierVersion(storedSpec("prod").replace("    " + OFF, ""));

        run("backup now -c prod").expect(0);
        run(adopt("")).expect(0);
        assertThat(status("prod")).contains(WARNING, "cluster apply -c prod --no-encryption");
        Path second =
                write(
                        storedSpec("prod")
                                .replace(
                                        "  backup:\n",
                                        "  backup:\n    secondary: {%s}\n".formatted(inSpec("b"))));
        run("cluster apply -c prod --yes -f " + second).expectRefusal(6, REFUSED + bucket + "/b");

        CommandRun restored =
                run("restore run -c prod --latest --as copy --local 1 --yes").expect(0);
        assertThat(restored.err())
                .containsIgnoringWhitespaces(
                        "will upload no backups", "cluster apply -c copy --recovery-kit FILE");
        run("backup now -c copy").expectRefusal(6, REFUSED);
        assertThat(objects("a/copy")).isEmpty();
        run("cluster apply -c copy --no-encryption --yes").expect(0);
        run("backup now -c copy").expect(0);
        assertThat(status("copy")).doesNotContain(WARNING);

        elsewhere(adopt(store("a") + " --trust " + fingerprint())).expect(0);
        assertThat(elsewhere("cluster status -c prod -o json").out()).contains(WARNING);
    }

    @Test
    void everyOtherWayIntoANewRepositoryNeedsTheChoice() throws Exception {
        quorate.create("prod", 1, "3.6.18");
        run("backup now -c prod").expect(0);
        Path snapshot = directory.resolve("snapshot.db");
        etcd.etcdctl("snapshot", "save", snapshot.toString());
        String moved =
                storedSpec("prod")
                        .replace(
                                "  backup:\n",
                                "  backup:\n    %s\n"
                                        .formatted(inSpec("a").replace(", s3:", "\n    s3:")));
        String restored =
                "{apiVersion: quorate.dev/v1, kind: EtcdCluster, metadata: {name: copy}, spec: {members: 1, hosts: [{name: a, local: true}], backup: {%s}}}"
                        .formatted(inSpec("a"));
        List<String> commands =
                List.of(
                        "backup now -c prod" + store("now"),
                        "backup import -c prod " + snapshot + store("import"),
                        "backup copy -c prod" + target("copy"),
                        "cluster apply -c prod --confirm prod -f " + write(moved));

        for (String command : commands) {
            run(command).expectRefusal(6, REFUSED, "--no-encryption");
        }
        run("restore run -c prod --latest --as copy --yes -f " + write(restored))
                .expectRefusal(6, REFUSED);
        assertThat(objects("")).isEmpty();

        for (String command : commands) {
            run(command + " --no-encryption").expect(0);
        }
        assertThat(List.of("now", "import", "copy"))
                .allSatisfy(prefix -> assertThat(objects(prefix)).contains("data.zst"));
    }

    @Test
    void copyLeavesOutTheBackupsFromBeforeTheEncryption() throws Exception {
        Path local = Files.createDirectory(directory.resolve("store"));
        String kit = " --recovery-kit " + directory.resolve("prod.kit");
        run(adopt(" --store " + local)).expect(0);
        RunningCommand daemon = quorate.start("daemon", "run", "--listen", "off");
        archiveAChange();
        run("cluster apply -c prod --yes" + kit).expect(0);
        await("an encrypted snapshot")
                .atMost(DEADLINE)
                .until(() -> names(local).contains("data.zst.age"));
        long revision = archiveAChange();
        daemon.kill();
        String copy = "backup copy -c prod" + target("a");

        assertThat(run(copy).expect(3).err())
                .containsIgnoringWhitespaces("from before the backups were encrypted");

        assertThat(objects("a")).contains("data.zst.age").doesNotContain("data.zst");
        assertThat(segments(bucketPath("a"))).isPositive().isLessThan(segments(local));
        run("backup verify --all -c prod" + store("a") + kit).expect(0);
        run("restore run -c prod --to-revision %d --to-file %s%s%s"
                        .formatted(revision, directory.resolve("copy.db"), store("a"), kit))
                .expect(0);
        run("backup now -c prod --no-encryption").expectRefusal(2, "encrypts its backups");

        run(copy + " --no-encryption").expect(0);
        assertThat(objects("a")).contains("data.zst");
        assertThat(segments(bucketPath("a"))).isEqualTo(segments(local));
    }

    @Test
    void daemonWithASpecStartsAndUploadsOnlyWithAChoice() throws Exception {
        Path key = directory.resolve("key.pem");
        run("certs signing-key --to-file " + key).expect(0);
        String command = "daemon run --listen off --signing-key %s --spec ".formatted(key);

        RunningCommand undecided =
                quorate.startThrough(CREDENTIALS, (command + adoptedSpec(inSpec("a"))).split(" "));
        await("the failed archive").atMost(DEADLINE).until(() -> status("prod").contains(REFUSED));

        assertThat(undecided.isRunning()).isTrue();
        assertThat(undecided.errors()).contains("backups will be refused");
        assertThat(objects("a/prod")).isEmpty();

        undecided.kill();
        Path identity = directory.resolve("identity");
        AgeKeys.generate(identity);
        Path encrypted =
                adoptedSpec(
                        "%s, encryption: {recipients: [%s]}"
                                .formatted(inSpec("a"), AgeKeys.recipientOf(identity)));
        quorate.startThrough(CREDENTIALS, (command + encrypted).split(" "));

        await("a backup").atMost(DEADLINE).until(() -> objects("a").contains("data.zst.age"));
    }

    private long archiveAChange() throws Exception {
        await("the archiver").atMost(DEADLINE).until(() -> archivedRevision() > 0);
        long revision =
                Long.parseLong(
                        etcd.etcdctl("put", "secret", "other", "-w", "json")
                                .replaceFirst("(?s).*\"revision\":(\\d+).*", "$1"));
        await("the archive").atMost(DEADLINE).until(() -> archivedRevision() >= revision);
        return revision;
    }

    private long archivedRevision() {
        return run("cluster status -c prod -o json")
                .json()
                .at("/protection/archivedRevision")
                .asLong(0);
    }

    private static long segments(Path store) throws IOException {
        return names(store.resolve("prod/log")).size();
    }

    private static String adopt(String options) {
        return "cluster adopt -c prod --yes --endpoints " + etcd.urls().getFirst() + options;
    }

    private String store(String prefix) {
        return " --store s3://%s/%s --s3-endpoint %s --s3-region us-east-1 --s3-path-style"
                .formatted(bucket, prefix, server.endpoint());
    }

    private String target(String prefix) {
        return store(prefix).replace("--store", "--to").replace("--s3-", "--to-s3-");
    }

    private String inSpec(String prefix) {
        return "store: 's3://%s/%s', s3: {endpoint: '%s', region: us-east-1, pathStyle: true}"
                .formatted(bucket, prefix, server.endpoint());
    }

    private Path adoptedSpec(String backup) throws IOException {
        return write(
                "{apiVersion: quorate.dev/v1, kind: EtcdCluster, metadata: {name: prod}, spec: {external: {endpoints: ['%s']}, backup: {%s}}}"
                        .formatted(etcd.urls().getFirst(), backup));
    }

    private Path write(String spec) throws IOException {
        return Files.writeString(Files.createTempFile(directory, "spec", ".yaml"), spec);
    }

    private String storedSpec(String cluster) throws IOException {
        return Files.readString(
                quorate.stateRoot().resolve("clusters/" + cluster + "/cluster.yaml"));
    }

    /// Stores a spec that no command accepts any longer for a new cluster.
    private void storeAsEarlierVersion(String spec) throws IOException {
        StoredSpec.writeConfirmed(quorate.stateRoot().resolve("clusters/prod/cluster.yaml"), spec);
    }

    private String fingerprint() throws IOException {
        return SigningKey.load(quorate.stateRoot().resolve("clusters/prod/pki/signer/key.pem"))
                .verifyingKey()
                .fingerprint();
    }

    private String status(String cluster) {
        return run("cluster status -o json -c " + cluster).out();
    }

    private Path bucketPath(String prefix) {
        return shared.resolve("s3/data").resolve(bucket).resolve(prefix);
    }

    private List<String> objects(String prefix) throws IOException {
        return names(bucketPath(prefix));
    }

    /// Returns the name of each file below a directory.
    private static List<String> names(Path root) throws IOException {
        if (!Files.exists(root)) {
            return List.of();
        }
        try (Stream<Path> files = Files.walk(root)) {
            return files.filter(Files::isRegularFile)
                    .map(file -> file.getFileName().toString())
                    .toList();
        } catch (UncheckedIOException renamedByAWriter) {
            return names(root);
        }
    }

    private CommandRun run(String command) {
        return quorate.run(command.split(" "));
    }

    private CommandRun elsewhere(String command) {
        return new InProcessCli(directory.resolve("elsewhere")).run(command.split(" "));
    }
}
