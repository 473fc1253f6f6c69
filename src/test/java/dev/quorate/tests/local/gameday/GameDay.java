package dev.quorate.tests.local.gameday;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.SafetyCheck;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.codec.SpecWriter;
import dev.quorate.tests.local.gameday.Scenario.Disaster;
import dev.quorate.tests.local.gameday.Scenario.Kind;
import dev.quorate.tests.local.gameday.Scenario.Step;
import dev.quorate.tests.local.gameday.Scenario.Timing;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.CreatedCluster;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;

/// Plays one scenario on a real cluster named `prod`.
public final class GameDay implements AutoCloseable {
    private static final String BACKUP_KEY =
            "AGE-SECRET-KEY-1GFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPQ4EGAEX";
    private static final String ESCROW_KEY =
            "AGE-SECRET-KEY-15RQHCLQ9TE9UAJNAVPVM4D0JNEWPQXQZQS3Z2TLDNKR8SXA3EWLQ6WHRKS";

    private static final String NEWER = "3.7.5";

    private final Scenario scenario;
    private final Site site;
    private final Manager manager;

    private final Path root;
    private final Path store;
    private final Path identity;
    private final SplittableRandom random;
    private final Map<String, String> knowledge = new HashMap<>();
    private final Application application;

    /// The recovery must not end with fewer voters.
    private int voters = 3;

    /// The recovery must not undo a finished upgrade.
    private boolean upgraded;

    private boolean encrypted;

    /// How many more of the operator's commands find the store down.
    private int storeDownFor;

    /// Creates the cluster, and takes its first backup.
    ///
    /// @param root a directory for everything that survives the manager
    public GameDay(Scenario scenario, Site site, Manager manager, Path root) throws Exception {
        this.scenario = scenario;
        this.site = site;
        this.manager = manager;
        this.root = root;
        this.encrypted = scenario.encrypted();

        random = new SplittableRandom(scenario.seed()).split();
        store = Files.createDirectory(root.resolve("store"));
        identity = Files.writeString(root.resolve("identity.txt"), BACKUP_KEY);
        var recovery = Files.writeString(root.resolve("recovery.txt"), ESCROW_KEY);
        var spec =
                site.spec()
                        + "  backup:\n    store: file://%s\n    escrow: %s\n"
                                .formatted(store, recipients(recovery));
        if (scenario.encrypted()) {
            spec += "    encryption: %s\n".formatted(recipients(identity));
        }
        site.register(manager, Files.writeString(root.resolve("prod.yaml"), spec));
        if (!site.adopted()) {
            issueCertificate();
        }
        manager.run(List.of("backup", "now", "-c", "prod")).expect(0);
        saveFingerprint();
        knowledge.put("--store URL", "file://" + store);
        knowledge.put("--identity FILE", identity.toString());
        knowledge.put("recover-manager --identity FILE", recovery.toString());
        knowledge.put("--reason REASON", "checked");
        if (scenario.daemon()) {
            manager.startDaemon();
        }
        application = site.connect(root.resolve("client"));
    }

    private static String recipients(Path identity) throws IOException {
        return "{recipients: %s}".formatted(AgeIdentities.read(identity).recipients().texts());
    }

    /// Returns a summary of the outcome.
    public String play() throws Exception {
        for (var i = 0; i < scenario.history().size(); i++) {
            if (i == scenario.copiedAt()) {
                manager.copyState(root.resolve("copy"));
            }
            take(scenario.history().get(i));
        }
        strike(scenario.first());
        var second = scenario.second();
        var commands = new ArrayList<Integer>();
        if (second.isPresent()) {
            var during = scenario.timing() == Timing.DURING_RECOVERY;
            if (scenario.timing() != Timing.TOGETHER) {
                recover(during, commands);
            }
            if (!during || second.get().kind() != Kind.KILLED) {
                strike(second.get());
            }
        }
        recover(false, commands);
        checkBackupsAndSpec();
        return "healthy after %s commands, %d announced losses"
                .formatted(commands, application.audit().lost());
    }

    /// Takes a whole step, and checks the application's writes.
    public void take(Step step) throws Exception {
        manager.log("== " + step);
        String command = prepare(step, false);
        if (!command.isEmpty()) {
            succeed(command);
        }
        application.verify();
    }

    /// Does the first part of a step, and returns its last command, if any.
    private String prepare(Step step, boolean forKill) throws Exception {
        return switch (step) {
            case LARGE_VALUES -> {
                for (var i = 0; i < 6; i++) {
                    var value = new byte[1 << 20];
                    random.nextBytes(value);
                    application.write(value);
                }
                yield "";
            }
            case COMPACT -> {
                application.compact();
                yield "";
            }
            case BACKUP -> "backup now -c prod --wait";
            case DEFRAG -> "cluster defrag -c prod --threshold 0 --wait";
            case RESTART -> "member restart -c prod --wait";
            case CHANGE_SPEC -> {
                var stored = new SpecReader(store).readStored(storedSpec()).orThrow();
                var flags = new HashMap<>(((ManagedSpec) stored).etcd().flags());
                flags.put("max-txn-ops", "256");
                yield "cluster apply -c prod --wait -f "
                        + Files.writeString(
                                root.resolve("changed.yaml"),
                                SpecWriter.yaml(((ManagedSpec) stored).withFlags(flags)));
            }
            case REPLACE ->
                    "member replace %s -c prod --wait"
                            .formatted(
                                    Scenario.pick(random, CreatedCluster.each(status(), "name")));
            case SCALE -> {
                int size = voters == 5 ? 3 : 5;
                voters = forKill ? 3 : size;
                yield "cluster scale %d -c prod --wait".formatted(size);
            }
            case UPGRADE -> {
                upgraded = !forKill;
                yield "cluster upgrade %s -c prod --wait".formatted(NEWER);
            }
            case ROTATE_CA -> {
                var start = "certs rotate-ca start -c prod --wait";
                if (forKill && random.nextBoolean()) {
                    yield start;
                }
                succeed(start);
                issueCertificate();
                application.awaitProgress();
                yield "certs rotate-ca finish -c prod --wait";
            }
            case RESTORE -> {
                var backup =
                        succeed("backup now -c prod --wait -o json").json().path("id").asString();
                application.awaitProgress();
                yield "restore run -c prod --in-place --wait --to-backup " + backup + identity();
            }
            case UNDO -> {
                succeed(prepare(Step.RESTORE, false));
                application.verify();
                yield "restore undo -c prod --wait" + identity();
            }
        };
    }

    /// Saves the fingerprint of the current signing key, as the operator is told to, and returns
    /// it.
    public String saveFingerprint() throws IOException {
        String fingerprint =
                ClusterPki.open(storedSpec().resolveSibling("pki"))
                        .signer()
                        .verifyingKey()
                        .fingerprint();
        knowledge.put("--trust FINGERPRINT", fingerprint);
        return fingerprint;
    }

    /// Returns the command that the operator has saved for the loss of the manager.
    public String recoverManager() {
        return "dr recover-manager --store %s --identity %s --trust %s"
                .formatted(
                        knowledge.get("--store URL"),
                        knowledge.get("recover-manager --identity FILE"),
                        knowledge.get("--trust FINGERPRINT"));
    }

    public String identity() {
        return encrypted ? " --identity " + identity : "";
    }

    /// Records that the operator has turned encryption on.
    public void useIdentity() {
        encrypted = true;
    }

    private Path storedSpec() {
        return manager.stateRoot().resolve("clusters/prod/cluster.yaml");
    }

    private void issueCertificate() throws IOException, InterruptedException {
        var issued = root.resolve("issued");
        manager.run(
                        List.of(
                                "certs",
                                "issue",
                                "application",
                                "-c",
                                "prod",
                                "--wait",
                                "--to-dir",
                                issued.toString()))
                .expect(0);
        var client = Files.createDirectories(root.resolve("client"));
        for (var file : List.of("ca.pem", "cert.pem", "key.pem")) {
            Files.move(issued.resolve(file), client.resolve(file), StandardCopyOption.ATOMIC_MOVE);
        }
    }

    public CommandRun succeed(String command) throws IOException, InterruptedException {
        var run = run(List.of(command.split(" ")));
        assertThat(run.exitCode()).as("exit code of quorate " + command).isIn(0, 3);
        return run;
    }

    /// Runs a command. What it printed before its prompt is a confirmed plan.
    public CommandRun run(List<String> command) throws IOException, InterruptedException {
        long revision = application.revision();
        var run = manager.run(command);
        // A recovery of pods first asks whether it may block them.
        int prompt = run.err().lastIndexOf("Type the cluster name to confirm: ");
        if (prompt >= 0) {
            confirmed(command, run.err().substring(0, prompt), revision);
        }
        return run;
    }

    private void confirmed(List<String> command, String plan, long revision) {
        if (command.contains(SafetyCheck.NEWER_SETTINGS.toString())) {
            // The operator has accepted the size in an outdated spec.
            voters = Math.min(voters, 3);
        }
        if (command.contains("recover-quorum") || command.contains("--from-file")) {
            application.audit().confirmedRecovery(plan, revision);
        } else {
            application.audit().confirmed(plan, revision);
        }
    }

    private CommandRun kill(List<String> command) throws Exception {
        long revision = application.revision();
        var run = manager.kill(command, random.nextInt(2, 40));
        confirmed(command, run.err(), revision);
        if (random.nextBoolean()) {
            // The state in the middle of an operation is the most misleading one to return to.
            manager.log("the state is copied again");
            manager.copyState(root.resolve("copy"));
        }
        return run;
    }

    public void strike(Disaster disaster) throws Exception {
        manager.log("== " + disaster);
        switch (disaster.kind()) {
            case MINORITY_LOST, MAJORITY_LOST, ALL_LOST -> loseMembers(disaster);
            case POWER_CUT -> cutPower();
            case POWER_CUT_AND_FILE_RESTORE ->
                    succeed(
                            "restore run -c prod --in-place --wait --from-file "
                                    + cutPower().resolve("member/snap/db"));
            case KILLED -> {
                var run = kill(List.of(prepare(disaster.operation(), true).split(" ")));
                assertThat(run.err()).as("the operation to interrupt").doesNotContain("error: ");
            }
            case STATE_LOST -> manager.loseState();
            case STATE_ROLLED_BACK -> manager.rollBackState(root.resolve("copy"));
            case STORE_DOWN -> {
                // As if its file system were not mounted.
                Files.move(store, root.resolve("offline"));
                storeDownFor = random.nextInt(1, 3);
            }
        }
        application.writeWherePossible();
    }

    /// Returns the survivor's data directory.
    private Path cutPower() throws Exception {

        var oldest = CreatedCluster.each(status(), "host").getFirst();
        int survivor = Integer.parseInt(oldest.substring(1));

        long revision = application.writeTo(List.of(site.endpoint(survivor)));
        Path data = site.cutPower(survivor);
        application.audit().survived(revision);
        manager.log("%s was killed after revision %d".formatted(oldest, revision));
        for (int host : Site.HOSTS) {
            if (host != survivor) {
                site.wipe(host, false);
            }
        }
        return data;
    }

    private void loseMembers(Disaster disaster) throws IOException, InterruptedException {
        var hosts = new ArrayList<>(site.hosts().stream().filter(site::hasData).toList());
        Collections.shuffle(hosts, random);
        var all = disaster.kind() == Kind.ALL_LOST;
        int majority = Math.min(hosts.size(), hosts.size() / 2 + 1);
        int count =
                all
                        ? hosts.size()
                        : disaster.kind() == Kind.MAJORITY_LOST
                                ? majority
                                : hosts.size() - majority;
        var survivors = hosts.subList(count, hosts.size()).stream().map(site::endpoint).toList();
        application.audit().survived(application.writeTo(survivors));
        for (int host : hosts.subList(0, count)) {
            manager.log("lost: h" + host);
            if (all || !disaster.whole()) {
                site.wipe(host, disaster.whole());
            } else if (site.lose(host)) {
                voters = 1;
            }
        }
    }

    private void repairStore() throws IOException {
        manager.log("the store is back");
        storeDownFor = 0;

        Files.move(root.resolve("offline"), store);
    }

    /// Lets the operator follow the advice, and checks the result.
    public void recover() throws Exception {
        recover(false, new ArrayList<>());
    }

    private JsonNode status() {
        return manager.execute(List.of("cluster", "status", "prod", "-o", "json")).json();
    }

    /// Lets the operator work, and checks the result.
    ///
    /// @param interrupt whether to kill the operator's first change
    /// @param commands receives the number of commands that the operator needed
    private void recover(boolean interrupt, List<Integer> commands) throws Exception {
        manager.log("== the operator arrives");
        var operator =
                new Operator(
                        command -> {
                            var run =
                                    interrupt && Manager.prompts(command)
                                            ? kill(command)
                                            : run(command);
                            if (!command.equals(Operator.STATUS)
                                    && storeDownFor > 0
                                    && --storeDownFor == 0) {
                                repairStore();
                            }
                            return Optional.of(run).filter(_ -> run.exitCode() != Manager.KILLED);
                        },
                        knowledge);
        var recovered = operator.recover();
        commands.add(operator.commands());
        if (!recovered) {
            application.writeWherePossible();
            return;
        }
        if (storeDownFor > 0) {
            repairStore();
        }
        application.verify();
        var status = status();
        if (upgraded) {
            assertThat(CreatedCluster.each(status, "version"))
                    .as("versions after the recovery")
                    .containsOnly(NEWER);
        }
        int now = status.path("quorum").path("voters").asInt();
        assertThat(now).as("voters after the recovery").isGreaterThanOrEqualTo(voters);
        voters = now;
    }

    public void checkBackupsAndSpec() throws IOException, InterruptedException {
        manager.log("== final checks");
        long revision = application.revision();
        succeed("backup now -c prod --wait");
        var restored =
                succeed(
                        "restore run -c prod --latest -o json --to-file "
                                + root.resolve("latest.db")
                                + identity());
        assertThat(restored.json().path("verification").path("revision").asLong())
                .as("the latest restorable revision")
                .isGreaterThanOrEqualTo(revision);
        succeed("cluster apply -c prod --dry-run -f " + storedSpec());
    }

    @Override
    public void close() {
        application.close();
    }
}
