package dev.quorate.tests.local.inspection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.etcd.grpc.TestKeys;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.MemberProcess;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Tests key restores and drills with encrypted backups. Both work with an identity and write
/// nothing without one.
class EncryptedKeyRestoreAndDrillIT {
    private static final int KEYS = 5;

    @TempDir private static Path root;
    private static EncryptionFixture encryption;
    private static ArchivedCluster fixture;
    private static long before;

    @BeforeAll
    static void createAndDeleteConfigKeys() throws Exception {
        encryption = EncryptionFixture.in(root);
        var stateRoot = root.resolve("home");
        fixture =
                ArchivedCluster.start(
                        stateRoot, "-f", encryption.writeSpec(stateRoot, 1, "").toString());
        for (int i = 0; i < KEYS; i++) {
            before = fixture.keys.put("config/" + i, value(i));
        }
        fixture.etcdctl("del", "config/", "--prefix");
        fixture.awaitArchived(fixture.keys.put("other", value(0)));
    }

    @AfterAll
    static void tearDown() throws Exception {
        fixture.close();
    }

    private static byte[] value(int number) {
        return ("value " + number).getBytes(StandardCharsets.UTF_8);
    }

    private static CommandRun run(Path identity, String... command) {
        var words = new ArrayList<>(List.of(command));
        words.addAll(List.of("-c", ArchivedCluster.NAME, "--identity", identity.toString()));
        return fixture.quorate.run(words.toArray(String[]::new));
    }

    @Test
    void keyRestoreRequiresMatchingIdentity() throws Exception {
        var keys =
                new String[] {
                    "restore",
                    "keys",
                    "--prefix",
                    "config/",
                    "--to-revision",
                    "" + before,
                    "--into",
                    ArchivedCluster.NAME,
                    "--yes"
                };
        var without = new ArrayList<>(List.of(keys));
        without.addAll(List.of("-c", ArchivedCluster.NAME));

        fixture.quorate.run(without.toArray(String[]::new)).expectRefusal(12, "--identity");
        run(encryption.unrelatedIdentity(), keys).expectRefusal(12, "--identity");
        assertThat(TestKeys.count(fixture.keys, "config/")).isZero();

        run(encryption.identity(), keys).expect(0);
        assertThat(TestKeys.count(fixture.keys, "config/")).isEqualTo(KEYS);
        assertThat(TestKeys.get(fixture.keys, "config/3")).contains(value(3));
    }

    @Test
    void drillChecksIdentityBeforeItStarts() throws Exception {
        fixture.quorate
                .run("dr", "drill", "-c", ArchivedCluster.NAME)
                .expectRefusal(12, "--identity");
        run(encryption.unrelatedIdentity(), "dr", "drill").expectRefusal(12, "--identity");
        assertThat(fixture.quorate.run("dr", "status", "-c", ArchivedCluster.NAME).exitCode())
                .isEqualTo(3);

        var drill =
                run(
                                encryption.identity(),
                                "dr",
                                "drill",
                                "--before-delete",
                                "config/3",
                                "-o",
                                "json")
                        .expect(0)
                        .json();

        assertThat(drill.path("passed").asBoolean()).isTrue();
        assertThat(drill.path("keys").asLong()).isEqualTo(KEYS);
        assertThat(drill.path("hashKv").isNull()).isTrue();
        var drills = fixture.quorate.stateRoot().resolve("drills");
        assertThat(MemberProcess.under(drills)).isEmpty();
        assertThat(drills.resolve(ArchivedCluster.NAME)).doesNotExist();
        var store = fixture.quorate.stateRoot().resolve("store");
        expectNothingReadable(store);
        fixture.stopArchiver();
        assertThat(FormatsPage.expectAllOf(store.resolve(ArchivedCluster.NAME)))
                .anyMatch(name -> name.endsWith(".qlog.zst.age"))
                .anyMatch(name -> name.endsWith("data.zst.age"));
    }

    private static void expectNothingReadable(Path store) throws Exception {
        try (var files = Files.walk(store)) {
            for (var file : files.filter(Files::isRegularFile).toList()) {
                assertThat(Files.readString(file, StandardCharsets.ISO_8859_1))
                        .as(file.toString())
                        .doesNotContain("config/");
            }
        }
    }
}
