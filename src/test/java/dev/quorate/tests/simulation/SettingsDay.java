package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.simulation.ModelProgram;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.tests.local.gameday.Scenario;
import dev.quorate.tests.simulation.SettingsAudit.MachineState;
import dev.quorate.tests.support.AgeKeys;
import dev.quorate.tests.support.CommandRun;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// An operator who changes the settings of an adopted cluster on two machines, and never confirms a
/// weakening. [SettingsAudit] has the invariants.
///
/// 1. [#setUp] makes backups that the default retention would delete, and that the chosen one
///    keeps.
/// 2. [#take] runs each step, perhaps with a kill or with an outage of the store.
/// 3. [#finish] follows the printed advice until a manager deletes expired backups again.
///
/// The client writes only between the steps, so that each choice has an exact revision.
final class SettingsDay {
    private static final String WEAKENING = "this weakens the protection of cluster";
    private static final Pattern ADVICE =
            Pattern.compile("(?m)^(?:[nN]ext:|Then:|Or:)? +quorate (.*?)(?:  #.*)?$");
    private static final String RESTART_POD = "in the daemon's spec file, and restart the daemon";
    private static final int ADVICE_MAX = 8;

    /// Long enough for each task of the daemon to run once.
    private static final int DAEMON_SECONDS = 11;

    /// The reasons for which a machine may refuse a backup. Unconfirmed settings are not among
    /// them.
    private static final Pattern MAY_NOT_BACK_UP =
            Pattern.compile("cannot back up with outdated recipients");

    /// Longer than any window that the operator chooses.
    private static final Duration AGES = Duration.ofDays(1000);

    private static final List<Step> REGISTERING_STEPS =
            List.of(
                    Step.ADOPT_AGAIN,
                    Step.ADOPT_WITH_TRUST,
                    Step.REGISTER_FOR_RESTORE,
                    Step.START_POD,
                    Step.RECOVER_MANAGER,
                    Step.USE_OLD_COPY);

    /// Only the operator of a pod has the signing key in a file.
    private static final List<Step> STEPS_WITH_KEY_FILE =
            List.of(Step.REGISTER_FOR_RESTORE, Step.START_POD, Step.START_NEW_POD);

    private final Deployment deployment;
    private final SplittableRandom random;
    private final Origin origin;
    private final SettingsAudit audit;
    private final List<ModelManager> machines;
    private final List<StateCopy> copies = new ArrayList<>();
    private final Path signingKey;

    /// Never chosen. The operator names it only where that drops a recipient.
    private final Path foreignKey;

    /// The operator's newest choice, which includes all earlier ones.
    private SettingsFile wanted = SettingsFile.ALL_OMITTED;

    private String fingerprint = "";
    private int endpointNode = 1;
    private int identities;
    private int writes;
    private boolean declined;

    /// The command that first registers the cluster.
    enum Origin {
        /// `cluster adopt`
        ADOPTED,
        /// `daemon run --spec`
        POD
    }

    enum Step {
        ADOPT_AGAIN,
        FORGET,
        FORGET_AND_ADOPT,
        ADOPT_WITH_TRUST,
        APPLY_STRONGER,
        APPLY_WEAKER,
        APPLY_WITH_OMISSIONS,
        REGISTER_FOR_RESTORE,
        START_POD,
        START_NEW_POD,
        TAKE_OVER,
        TAKE_OVER_WITH_OVERRIDE,
        RECOVER_MANAGER,
        ROTATE_SIGNING_KEY,
        EDIT_BY_HAND,
        COPY_STATE,
        USE_OLD_COPY,
        LOSE_STATE,
        START_DAEMON
    }

    private record StateCopy(Path directory, MachineState state) {}

    SettingsDay(Deployment deployment, Origin origin) throws IOException {
        this.deployment = deployment;
        // The commands draw from the deployment's generator, and must not change the steps.
        random = deployment.random.split();
        this.origin = origin;
        audit = new SettingsAudit(deployment);
        machines = List.of(deployment.manager, deployment.deposed);
        signingKey = deployment.root.resolve("signing-key.pem");
        foreignKey = audit.newIdentity("foreign");
    }

    List<String> violations() {
        return audit.violations();
    }

    /// Takes random steps on random machines.
    void takeRandomSteps(int steps) throws Exception {
        for (int i = 0; i < steps; i++) {
            ModelManager machine = pick(machines);
            Step step = pickStep(machine);
            disturb(machine);
            take(step, machine);
            if (random.nextInt(audit.storeDown() ? 2 : 10) == 0) {
                audit.switchStore();
            }
        }
    }

    private Step pickStep(ModelManager machine) throws IOException {
        var steps =
                new ArrayList<>(isRegistered(machine) ? List.of(Step.values()) : REGISTERING_STEPS);
        if (origin == Origin.ADOPTED) {
            steps.removeAll(STEPS_WITH_KEY_FILE);
        }
        return pick(steps);
    }

    private void disturb(ModelManager machine) {
        switch (random.nextInt(5)) {
            case 0 ->
                    machine.plan(
                            random.nextInt(1, random.nextBoolean() ? 6 : 20), ModelProgram::kill);
            case 1 -> audit.switchStoreAt(random.nextInt(1, 30));
            default -> {}
        }
    }

    /// Starts to protect the cluster on the first machine. The oldest copy of the state has the
    /// default retention and, if backups are encrypted, a recipient that was retired since.
    void setUp(boolean encrypted) throws Exception {
        ModelManager first = deployment.manager;
        Files.createDirectory(deployment.store());
        Files.createDirectory(SettingsFile.secondaryStore(deployment));
        var _ = deployment.site.install(InstallationKind.SYSTEMD, 3);
        deployment.pass(20);
        write();

        List<Path> readers = encrypted ? List.of(newIdentity()) : List.of();
        List<Path> escrowReaders = List.of(newIdentity());
        choose(
                wanted.withEscrowReaders(plus(escrowReaders, newIdentity()))
                        .withReaders(encrypted ? plus(readers, newIdentity()) : readers));
        if (origin == Origin.POD) {
            first.run(List.of("certs", "signing-key", "--to-file", signingKey.toString()))
                    .expect(0);
            first.register(file(wanted), signingKey).expect(0);
        } else {
            var options = new StringBuilder();
            for (Path reader : wanted.readers()) {
                options.append(" --recipient ").append(AgeKeys.recipientOf(reader));
            }
            for (Path reader : wanted.escrowReaders()) {
                options.append(" --escrow-recipient ").append(AgeKeys.recipientOf(reader));
            }
            run(first, adoption() + options).expect(0);
        }
        backUp(first).expect(0);
        copyState(first);

        var chosen = new SettingsFile(90, 7, readers, escrowReaders, true);
        run(first, "cluster apply -f " + file(chosen)).expect(0);
        choose(chosen);
        audit.accepted(first, chosen.protection(audit.revision()));
        audit.publish(chosen.protection(audit.revision()));
        machines.forEach(machine -> machine.answerWith(this::answer));

        makeOldBackups(first);
        copyState(first);
        saveFingerprint();
    }

    /// The default retention keeps the newest seven, and the last of each day. The first of two
    /// long pauses counts only as one day.
    private void makeOldBackups(ModelManager machine) throws Exception {
        startDaemon(machine);
        machine.killDaemon();
        for (int i = 0; i < 5; i++) {
            backUp(machine).expect(0);
        }
        for (int i = 0; i < 2; i++) {
            deployment.site.skip(Duration.ofDays(20));
            backUp(machine).expect(0);
        }
    }

    void take(Step step, ModelManager machine) throws Exception {
        machine.log("== " + step);
        perform(step, machine);
        machine.plan(0, _ -> {});
        audit.switchStoreAt(0);
        saveFingerprint();
        backUpAndPrune(machine);
    }

    /// Gives a wrong setting the chance to do harm.
    void backUpAndPrune(ModelManager machine) throws IOException, InterruptedException {
        if (isRegistered(machine)) {
            requireBackup(machine);
            var _ =
                    run(
                            machine,
                            random.nextBoolean()
                                    ? "backup prune"
                                    : "backup schedule run retention");
        }
    }

    private void perform(Step step, ModelManager machine) throws Exception {
        switch (step) {
            case ADOPT_AGAIN -> adopt(machine, "");
            case FORGET -> run(machine, "cluster forget");
            case FORGET_AND_ADOPT -> {
                run(machine, "cluster forget");
                adopt(machine, "");
            }
            case ADOPT_WITH_TRUST -> adopt(machine, " --trust " + fingerprint);
            case APPLY_STRONGER -> {
                strengthen();
                apply(machine, wanted);
            }
            case APPLY_WEAKER -> apply(machine, weakened(machine));
            case APPLY_WITH_OMISSIONS -> apply(machine, withOmissions());
            case REGISTER_FOR_RESTORE -> registerForRestore(machine, fileForRestore());
            case START_POD -> startPod(machine);
            case START_NEW_POD -> {
                loseState(machine);
                startPod(machine);
            }
            case TAKE_OVER -> becomeManager(machine, "cluster take-over");
            case TAKE_OVER_WITH_OVERRIDE ->
                    becomeManager(machine, "cluster take-over" + ManagerDay.GO_BACK);
            case RECOVER_MANAGER ->
                    becomeManager(
                            machine,
                            filledIn(
                                    "dr recover-manager --store URL --identity FILE --trust"
                                            + " FINGERPRINT"));
            case ROTATE_SIGNING_KEY -> run(machine, "certs rotate-signing-key");
            case EDIT_BY_HAND -> editByHand(machine);
            case COPY_STATE -> copyState(machine);
            case USE_OLD_COPY -> {
                StateCopy copy = pick(copies);
                machine.log("returns to " + copy.directory());
                machine.rollBackState(copy.directory());
                audit.setState(machine, copy.state());
            }
            case LOSE_STATE -> loseState(machine);
            case START_DAEMON -> {
                machine.killDaemon();
                startDaemon(machine);
                // The jobs of the next day are due.
                deployment.site.skip(Duration.ofDays(1));
                deployment.pass(DAEMON_SECONDS);
            }
        }
    }

    /// Requires that a manager deletes an expired backup after the operator has followed its
    /// advice.
    void finish() throws Exception {
        if (audit.storeDown()) {
            audit.switchStore();
        }
        machines.forEach(ModelManager::killDaemon);
        ModelManager machine = audit.lastPublisher();
        machine.log("== the operator follows the advice");
        saveFingerprint();
        if (!isRegistered(machine) || audit.state(machine).restoresOnly()) {
            replaceManager(machine).expect(0);
        }
        followAdvice(machine, "backup now");
        followAdvice(machine, "backup prune");

        for (int i = 0; i < 2; i++) {
            deployment.site.skip(AGES);
            assertThat(backUp(machine).err()).as("liveness: backups").doesNotContain("error: ");
        }
        int before = audit.deletedBackups();
        run(machine, "backup prune").expect(0);
        assertThat(audit.deletedBackups()).as("liveness: deleted backups").isGreaterThan(before);
    }

    /// Runs the printed commands until `goal` succeeds. The operator wants to keep this machine,
    /// and so never forgets the cluster.
    private void followAdvice(ModelManager machine, String goal) throws Exception {
        var tried = new HashSet<String>();
        var offered = new ArrayList<String>();
        CommandRun last = run(machine, goal);
        while (!succeeded(last)) {
            offered.addAll(0, advice(last));
            Optional<String> next = offered.stream().filter(tried::add).findFirst();
            assertThat(next).as("liveness: advice after quorate %s", last.command()).isPresent();
            assertThat(tried).as("liveness: commands").hasSizeLessThanOrEqualTo(ADVICE_MAX);

            last = follow(machine, next.orElseThrow());
            if (succeeded(last)) {
                last = run(machine, goal);
            }
        }
    }

    private CommandRun follow(ModelManager machine, String advice) throws Exception {
        if (advice.equals(RESTART_POD)) {
            return machine.register(file(wanted), signingKey);
        }

        CommandRun run =
                becomeManager(
                        machine,
                        advice.contains("-f SPEC")
                                ? advice.replace("SPEC", file(wanted).toString())
                                : advice);
        if (declined && !advice.startsWith("cluster apply")) {
            // This state has something that the store's settings lack, such as a retired recipient.
            // Only a confirmation drops that.
            return replaceManager(machine);
        }
        return run;
    }

    private CommandRun replaceManager(ModelManager machine)
            throws IOException, InterruptedException {
        loseState(machine);
        return adopt(machine, " --trust " + fingerprint);
    }

    private static boolean succeeded(CommandRun run) {
        return run.exitCode() == ExitCode.DONE || run.exitCode() == ExitCode.WARNINGS;
    }

    private List<String> advice(CommandRun refused) {
        if (refused.err().contains(RESTART_POD)) {
            return List.of(RESTART_POD);
        }
        return ADVICE.matcher(refused.err())
                .results()
                .map(found -> filledIn(found.group(1)))
                .filter(command -> !command.startsWith("cluster forget"))
                .filter(command -> !command.contains("--recovery-kit FILE"))
                .toList();
    }

    private String filledIn(String command) {
        return command.replace(" -c prod", "")
                .replace("--store URL", "--store file://" + deployment.store())
                .replace("--identity FILE", "--identity " + wanted.escrowReaders().getFirst())
                .replace("--trust FINGERPRINT", "--trust " + fingerprint)
                .replace("--reason REASON", "--reason lost");
    }

    /// Types the cluster's name only if the command has announced no weakening.
    private String answer(String printed) {
        if (printed.replaceAll("\\s+", " ").contains(WEAKENING)) {
            declined = true;
            return "no";
        }
        return printed.endsWith("[y/N] ") ? "y" : Deployment.CLUSTER;
    }

    private CommandRun run(ModelManager machine, String command)
            throws IOException, InterruptedException {
        declined = false;
        return machine.run(AdoptedStory.words(command));
    }

    /// Runs a command after which the machine may act as a manager, unless it was refused.
    private CommandRun becomeManager(ModelManager machine, String command)
            throws IOException, InterruptedException {
        MachineState before = audit.state(machine);
        audit.setState(machine, new MachineState(before.accepted(), false));
        CommandRun run = run(machine, command);
        if (declined) {
            audit.setState(machine, before);
        }
        return run;
    }

    private String endpoint() {
        return "https://192.0.2.%d:%d"
                .formatted(endpointNode, deployment.endpoint(endpointNode).port());
    }

    private String adoption() {
        return "cluster adopt --endpoints %s --store file://%s"
                .formatted(endpoint(), deployment.store());
    }

    private CommandRun adopt(ModelManager machine, String options)
            throws IOException, InterruptedException {
        endpointNode = random.nextInt(1, 4);
        return becomeManager(machine, adoption() + options);
    }

    private void apply(ModelManager machine, SettingsFile settings)
            throws IOException, InterruptedException {
        if (run(machine, "cluster apply -f " + file(settings)).exitCode() == 0) {
            audit.accepted(machine, settings.protection(audit.revision()));
        }
    }

    private SettingsFile fileForRestore() {
        if (audit.published().encrypts() && random.nextInt(4) == 0) {
            return wanted.withRetention(2, 1).withReaders(List.of(foreignKey));
        }
        return withOmissions();
    }

    /// Registers the cluster on a machine without state, as the guide says for a restore.
    void registerForRestore(ModelManager machine, SettingsFile settings)
            throws IOException, InterruptedException {

        loseState(machine);
        audit.setState(machine, new MachineState(Protection.NONE, true));
        var _ =
                machine.run(
                        List.of(
                                "cluster",
                                "adopt",
                                "-f",
                                file(settings).toString(),
                                "--signing-key",
                                signingKey.toString()));
    }

    /// A written value counts as confirmed, so the file only has the newest choices, or omits them.
    private void startPod(ModelManager machine) throws IOException {
        if (random.nextInt(3) == 0) {
            strengthen();
        }
        SettingsFile settings = random.nextBoolean() ? wanted : withOmissions();

        machine.killDaemon();
        audit.setState(machine, new MachineState(audit.state(machine).accepted(), false));
        if (machine.register(file(settings), signingKey).exitCode() == 0) {
            audit.accepted(machine, settings.protection(audit.revision()));
            startDaemon(machine);
        }
    }

    private void startDaemon(ModelManager machine) {
        machine.log("the daemon starts");
        machine.startDaemon();
        machine.daemon().orElseThrow().maintainStores();
        write();
        deployment.pass(DAEMON_SECONDS);
    }

    /// An edit is no confirmation. It names no foreign key, because a manager's recipients always
    /// apply.
    private void editByHand(ModelManager machine) throws IOException {
        SettingsFile settings = random.nextBoolean() ? withOmissions() : wanted.withRetention(2, 1);
        machine.log("cluster.yaml gets " + settings);
        var _ =
                settings.write(
                        clusterDirectory(machine).resolve("cluster.yaml"), deployment, endpoint());
    }

    private void strengthen() throws IOException {
        choose(
                switch (random.nextInt(4)) {
                    case 0 -> wanted.withRetention(wanted.windowDays() + 30, wanted.keep() + 1);
                    case 1 -> wanted.withEscrowReaders(plus(wanted.escrowReaders(), newIdentity()));
                    default -> wanted.withReaders(plus(wanted.readers(), newIdentity()));
                });
    }

    private void choose(SettingsFile settings) {
        wanted = settings;
        audit.allowReaders(wanted.readers(), wanted.escrowReaders());
    }

    /// Replaces recipients only on a machine that must know them. Elsewhere, that would be a
    /// choice.
    private SettingsFile weakened(ModelManager machine) {
        var choices = new ArrayList<>(List.of(wanted.withRetention(2, 1)));
        if (audit.state(machine).accepted().encrypts()) {
            choices.add(wanted.withReaders(List.of(foreignKey)));
        }
        if (!audit.storeDown()) {
            choices.add(wanted.withEscrowReaders(List.of(foreignKey)));
        }
        return pick(choices);
    }

    private SettingsFile withOmissions() {
        return pick(
                List.of(
                        SettingsFile.ALL_OMITTED,
                        wanted.withRetention(0, 0),
                        wanted.withReaders(List.of()),
                        wanted.withEscrowReaders(List.of()).withSecondary(false)));
    }

    private Path file(SettingsFile settings) throws IOException {
        deployment.manager.log("prod.yaml has " + settings);
        return settings.write(deployment.root.resolve("prod.yaml"), deployment, endpoint());
    }

    private CommandRun backUp(ModelManager machine) throws IOException, InterruptedException {
        write();
        return run(machine, "backup now");
    }

    private void requireBackup(ModelManager machine) throws IOException, InterruptedException {
        CommandRun backup = backUp(machine);
        if (!succeeded(backup)
                && !audit.storeDown()
                && !MAY_NOT_BACK_UP.matcher(backup.err().replaceAll("\\s+", " ")).find()) {
            audit.violate(
                    "backups-continue",
                    backup.err()
                            .lines()
                            .filter(line -> line.startsWith("error: "))
                            .findFirst()
                            .orElseThrow());
        }
    }

    /// Writes a key, once a running daemon has had the time to notice new settings.
    private void write() {
        if (machines.stream().anyMatch(machine -> machine.daemon().isPresent())) {
            deployment.pass(5);
        }
        audit.wrote(deployment.site.write(deployment.serving().getFirst(), writes++).orElseThrow());
        deployment.pass(1);
    }

    private void copyState(ModelManager machine) throws IOException {
        Path copy = deployment.root.resolve("copy-" + copies.size());
        machine.copyState(copy);
        copies.add(new StateCopy(copy, audit.state(machine)));
    }

    private void loseState(ModelManager machine) throws IOException {
        machine.loseState();
        audit.setState(machine, MachineState.EMPTY);
    }

    private static Path clusterDirectory(ModelManager machine) {
        return machine.stateRoot().resolve("clusters/prod");
    }

    private static boolean isRegistered(ModelManager machine) throws IOException {
        Path record = clusterDirectory(machine).resolve("record.json");
        return Files.exists(record) && Files.readString(record).contains("ACTIVE");
    }

    /// Saves the fingerprint, as the operator is told to after each change of the signing key.
    private void saveFingerprint() throws IOException {
        try (BackupStore store =
                Stores.open(
                        new StoreAddress.Directory(deployment.store()), StoreSettings.DEFAULT)) {
            fingerprint =
                    BackupRepository.open(store, Deployment.CLUSTER)
                            .namedSigner()
                            .orElseThrow()
                            .fingerprint();
        }
    }

    private Path newIdentity() throws IOException {
        return audit.newIdentity("identity-" + ++identities);
    }

    private static List<Path> plus(List<Path> list, Path more) {
        return Stream.concat(list.stream(), Stream.of(more)).toList();
    }

    private <T> T pick(List<T> choices) {
        return Scenario.pick(random, choices);
    }
}
