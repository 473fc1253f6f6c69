package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.kit.RecoveryKit;
import dev.quorate.backup.store.ForwardingStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.PutResult;
import dev.quorate.tests.local.gameday.Manager;
import dev.quorate.tests.support.CommandRun;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Creations that end with a first backup. `SshCreationIT` has the parts that need real SSH.
@Tag("simulation")
class CreationScenariosTest {
    private Deployment deployment;
    private String create;

    @BeforeEach
    void prepare() throws IOException {
        deployment = Deployment.forLocalOption();
        create =
                "cluster create -c prod --local 3 --store file://"
                        + Files.createDirectory(deployment.store());
    }

    @AfterEach
    void close() throws IOException {
        deployment.close();
    }

    @Test
    void endsWithAVerifiedBackupAndASpecThatAppliesUnchanged() throws Exception {
        CommandRun created = run(create).expect(0);

        assertThat(created.out()).contains("created: 3/3 members healthy", "(verified: hashkv)");
        assertThat(created.err()).contains("next:  quorate daemon install");
        assertThat(backups()).isEqualTo(1);
        assertThat(created.err()).contains("in Git: quorate cluster spec -c prod");
        Path spec = deployment.root.resolve("prod.yaml");
        run("cluster spec -c prod --to-file " + spec).expect(0);
        // A change would need the confirmation that --no-input refuses.
        run("cluster apply -c prod --no-input -f " + spec).expect(0);
        assertThat(deployment.home().resolve("clusters/prod/cluster.yaml"))
                .hasSameTextualContentAs(spec);
        run(create).expectRefusal(6, "already exists");
    }

    @Test
    void takesNoBackupOfALocalClusterWithoutAStore() throws Exception {
        run("cluster create -c prod --local 3").expect(0);

        assertThat(backups()).isZero();
        run("cluster create -c prod --local 3").expectRefusal(6, "already exists");
    }

    @Test
    void refusesAStoreThatRejectsWritesBeforeAnythingChanges() throws Exception {
        deployment.stores =
                (store, _, _) ->
                        new ForwardingStore(store) {
                            @Override
                            public PutResult put(
                                    ObjectKey key, ObjectSource source, PutCondition condition)
                                    throws IOException {
                                throw new IOException("Read-only file system");
                            }
                        };

        CommandRun refused = run(create);

        assertThat(refused.exitCode()).isNotZero();
        assertThat(refused.err()).contains("cannot write an object", "Read-only file system");
        assertThat(deployment.home().resolve("clusters/prod")).doesNotExist();
    }

    @Test
    void refusesTheFolderOfAnEarlierCluster() throws Exception {
        run(create).expect(0);
        run("cluster destroy -c prod").expect(0);

        run(create + " --dry-run").expectRefusal(6, "has the backups of an earlier cluster");
        run(create).expectRefusal(6, "has the backups of an earlier cluster");

        assertThat(deployment.serving()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"BOOTSTRAPPING", "ACTIVE"})
    void resumesAfterAKill(String state) throws Exception {
        Path kit = deployment.root.resolve("prod.kit");
        String withKit = create + " --recovery-kit " + kit;
        Path record = deployment.home().resolve("clusters/prod/record.json");
        deployment.manager.atEachStep((program, _) -> {
            if (Files.exists(record)
                    && Files.readString(record).contains(state)
                    && deployment.site.runs(1)) {
                program.kill();
            }
        });
        run(withKit).expect(Manager.KILLED);
        deployment.manager.atEachStep((_, _) -> {});

        run(withKit.replace("--local 3", "--local 1")).expect(6);
        run(withKit + " --dry-run").expect(0);
        assertThat(backups()).isZero();
        JsonNode result = run(withKit + " -o json").expect(0).json();

        assertThat(result.path("cluster").asString()).isEqualTo("prod");
        assertThat(RecoveryKit.read(kit).fingerprint())
                .isEqualTo(result.path("signerFingerprint").asString());
        assertThat(result.at("/backup/verification/level").asString()).isEqualTo("hashkv");
        assertThat(backups()).isEqualTo(1);
    }

    private int backups() throws Exception {
        return run("backup list -c prod -o json").json().path("items").size();
    }

    private CommandRun run(String command) throws Exception {
        return deployment.manager.run(List.of(command.split(" ")));
    }
}
