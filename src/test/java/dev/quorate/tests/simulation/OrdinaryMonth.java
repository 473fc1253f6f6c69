package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.notify.Alert;
import dev.quorate.manager.simulation.RemedyJson;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.codec.SpecWriter;
import dev.quorate.tests.local.gameday.Scenario;
import dev.quorate.tests.local.gameday.Site;
import dev.quorate.tests.support.CommandRun;

import org.jspecify.annotations.Nullable;

import tools.jackson.databind.JsonNode;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Plays the routine of a managed cluster on servers, with a daemon, a webhook and an RPO of 1m.
///
/// After each event, the operator follows the printed step of every warning, which must end it.
/// Each notification must belong to the fault that was open when it was sent, and name its cause.
/// Each fault must be notified, and each notification must be resolved. A repair must happen as it
/// was announced, and a resolution must tell what has happened in the model.
final class OrdinaryMonth {
    /// The keys of `spec` besides the hosts and the backups. The certificates become due in the
    /// month.
    static final String SETTINGS =
            "  objectives: {rpo: 1m}\n"
                    + "  tls: {leafValidity: 14d}\n"
                    + "  replacement: {grace: {hostLost: 2m}}\n";

    /// Without a hook, the operator must tell the clients that a member has moved.
    private static final Set<String> REPLACEMENT = Set.of("MemberUnhealthy", "MemberMoved");

    private static final Predicate<String> MEMBERS = "Members"::equals;

    private static final Pattern PLAN =
            Pattern.compile("(Replacing|Moving) (\\S+)(?: to (h\\d))? in (?:(\\d+)m)?(?:(\\d+)s)?");

    /// The time for the daemon to notice that a grace period has ended, and to change the members.
    private static final int REPAIR_SECONDS_MAX = 30;

    /// The first hosts are servers, and the others are local.
    static final int SERVERS = 3;

    private static final Duration BETWEEN_EVENTS = Duration.ofDays(2);

    /// More than three quarters of the certificates' lifetime, after which status warns.
    private static final Duration CHANGE_FREEZE = Duration.ofDays(11);

    /// The time in which the daemon runs each of its tasks once.
    private static final int TASK_SECONDS = 15;

    private static final int ABOVE_RPO_SECONDS = 75;

    /// Longer than the daemon waits before it reports the end of an incident.
    private static final int RESOLUTION_SECONDS_MAX = 180;

    enum Event {
        MEMBER_REBOOT,
        MANAGER_REBOOT,
        SPEC_EDIT,
        UPGRADE,
        RENEWAL,
        SCALING,
        STORE_OUTAGE,
        RESTORE,
        LOST_DISK,
        LOST_SERVER
    }

    /// What the model knows about a fault.
    ///
    /// @param conditions the conditions that the fault can cause
    /// @param cause a regular expression that the summary of each notification must contain
    private record Fault(Set<String> conditions, String cause) {
        static final Fault NONE = new Fault(Set.of(), "");
    }

    private final Story story;
    private final Deployment deployment;
    private final Path fileInGit;
    private final Map<OpenFault, Closeable> cures = new EnumMap<>(OpenFault.class);
    private final Set<String> firing = new HashSet<>();
    private ModelMonitor monitor;
    private Fault fault = Fault.NONE;
    private final List<Alert> resolutions = new ArrayList<>();
    private Optional<Alert> lastFiring = Optional.empty();
    private int judged;
    private int edits;

    OrdinaryMonth(Story story) throws IOException {
        this.story = story;
        deployment = story.deployment;
        fileInGit = Files.copy(story.spec(stored -> stored), deployment.root.resolve("git.yaml"));
        monitor = startDaemon();
    }

    /// Plays every event once, in the order that the seed selects.
    void playAll() throws Exception {
        var events = new ArrayList<>(List.of(Event.values()));
        // Scaling needs the local spares, which these two events can use up.
        Collections.shuffle(events.subList(0, events.size() - 2), deployment.random);
        Collections.shuffle(events.subList(events.size() - 2, events.size()), deployment.random);
        for (Event event : events) {
            // The daemon does not renew the certificates of clients.
            story.run("certs issue application").expect(0);
            skip(BETWEEN_EVENTS);
            play(event);
        }
        story.day.checkBackupsAndSpec();
    }

    void play(Event event) throws Exception {
        deployment.manager.log("== " + event);
        switch (event) {
            case MEMBER_REBOOT -> rebootMember();
            case MANAGER_REBOOT -> rebootManager();
            case SPEC_EDIT -> {
                editFlag();
                apply().expect(0);
            }
            case UPGRADE -> upgrade();
            case RENEWAL -> renewAfterFreeze();
            case SCALING -> scale();
            case STORE_OUTAGE -> loseStore();
            case RESTORE -> restore();
            case LOST_DISK -> loseDisk();
            case LOST_SERVER -> loseServer();
        }
        deployment.pass(TASK_SECONDS);
        followWarnings();
        awaitResolution(_ -> true);
        fault = Fault.NONE;
        deployment.application.verify();
    }

    private void rebootMember() throws Exception {
        JsonNode member = Scenario.pick(deployment.random, members());
        String name = member.path("name").asString();
        int host = hostOf(member);
        open(new Fault(Set.of("MemberUnhealthy"), "%s .*(unreachable|down)".formatted(name)));

        Runnable startUnit = deployment.site.crash(host);
        Runnable boot = deployment.site.powerOff(host);
        deployment.pass(deployment.random.nextInt(30, ABOVE_RPO_SECONDS));
        boot.run();
        startUnit.run();
        close();
        assertResolved("%s (recovered without a repair by Quorate|was restarted)".formatted(name));
    }

    private void loseDisk() throws Exception {
        JsonNode member = Scenario.pick(deployment.random, members());
        String name = member.path("name").asString();
        open(new Fault(REPLACEMENT, name + " .*lost its data|has moved"));
        deployment.wipe(hostOf(member), false);
        awaitAnnouncedRepair(member, "Replacing");
    }

    /// The server stays off until the incident has been resolved.
    private void loseServer() throws Exception {
        JsonNode member =
                Scenario.pick(
                        deployment.random,
                        members().stream().filter(each -> hostOf(each) <= SERVERS).toList());
        open(new Fault(REPLACEMENT, member.path("name").asString() + " .*unreachable|has moved"));
        Runnable boot = deployment.site.powerOff(hostOf(member));
        awaitAnnouncedRepair(member, "Moving");

        assertThat(resolutions.getLast().annotations().get("description"))
                .containsPattern("Still open: .*host h" + hostOf(member));
        deployment.pass(ABOVE_RPO_SECONDS);
        judgeNotifications();
        boot.run();
    }

    /// Requires that the model loses the member when the notification says, and neither earlier nor
    /// much later, and that the resolution names its real successor.
    private void awaitAnnouncedRepair(JsonNode lost, String verb) throws Exception {
        int survivor =
                Site.HOSTS.stream()
                        .filter(host -> host != hostOf(lost) && deployment.site.runs(host))
                        .findFirst()
                        .orElseThrow();
        List<Long> before = memberIdsOn(survivor);
        lastFiring = Optional.empty();
        for (int second = 0; lastFiring.isEmpty(); second++) {
            assertThat(second)
                    .as("missed-alarm: nothing was sent for %s", fault)
                    .isLessThan(ABOVE_RPO_SECONDS);
            deployment.pass(1);
            judgeNotifications();
        }
        String summary = lastFiring.get().annotations().get("summary");
        Matcher plan = PLAN.matcher(summary);
        assertThat(plan.find()).as("no-plan: %s", lastFiring.get().annotations()).isTrue();
        assertThat(List.of(plan.group(1), plan.group(2)))
                .containsExactly(verb, lost.path("name").asString());

        int announced = 60 * number(plan.group(4)) + number(plan.group(5));
        int waited = 0;
        for (; memberIdsOn(survivor).equals(before); waited++) {
            assertThat(waited)
                    .as("wrong-plan: %s", summary)
                    .isLessThan(announced + REPAIR_SECONDS_MAX);
            deployment.pass(1);
        }
        assertThat(waited).as("wrong-plan: %s", summary).isGreaterThanOrEqualTo(announced - 2);

        awaitResolution(MEMBERS);
        JsonNode successor =
                members().stream()
                        .filter(each ->
                                !before.contains(deployment.site.served(hostOf(each)).memberId()))
                        .findFirst()
                        .orElseThrow();
        if (plan.group(3) != null) {
            assertThat("h" + hostOf(successor))
                    .as("wrong-plan: %s", summary)
                    .isEqualTo(plan.group(3));
        }
        assertResolved(
                "%s was replaced by %s"
                        .formatted(
                                lost.path("name").asString(), successor.path("name").asString()));
    }

    private static int number(@Nullable String digits) {
        return digits == null ? 0 : Integer.parseInt(digits);
    }

    private List<Long> memberIdsOn(int host) {
        return deployment.site.served(host).members();
    }

    private List<JsonNode> members() throws IOException, InterruptedException {
        return status().path("members").valueStream().toList();
    }

    private static int hostOf(JsonNode member) {
        return Integer.parseInt(member.path("host").asString().substring(1));
    }

    private void assertResolved(String outcome) {
        awaitResolution(MEMBERS);
        int serving = deployment.serving().size();
        assertThat(resolutions.getLast().annotations().get("summary"))
                .as("wrong-outcome")
                .matches("prod: %s after \\w+; %d/%d healthy".formatted(outcome, serving, serving));
        assertThat(resolutions.getLast().annotations().get("description"))
                .doesNotContain("member replace", "member logs");
    }

    /// The cluster has no fault, although nothing is archived for longer than the RPO.
    private void rebootManager() {
        monitor.kill();
        deployment.manager.killDaemon();
        deployment.pass(ABOVE_RPO_SECONDS);
        monitor = startDaemon();
    }

    /// Upgrades with a command, so that the file in Git is outdated when it is next applied.
    private void upgrade() throws Exception {
        story.day.take(Scenario.Step.UPGRADE);
        editFlag();

        CommandRun refused = apply();
        assertThat(refused.exitCode()).as("the exit code for the old file").isNotZero();
        String step =
                refused.err().replaceFirst("(?s).*\nnext: ", "").lines().findFirst().orElseThrow();
        Matcher version = Pattern.compile("version\\D+(\\d+\\.\\d+\\.\\d+)").matcher(step);
        assertThat(version.find() && !step.startsWith("quorate "))
                .as("wrong-advice: the first step does not correct the file: %s", step)
                .isTrue();
        Files.writeString(
                fileInGit,
                Files.readString(fileInGit)
                        .replace(deployment.version.toString(), version.group(1)));
        apply().expect(0);
    }

    /// The daemon renews no certificate while it is paused.
    private void renewAfterFreeze() throws Exception {
        // The model has no TLS port on which to verify the new certificates.
        story.run("certs renew --all").expect(3);
        open(new Fault(Set.of("RepairPaused", "CertificateExpiring"), "paused"));
        story.run("cluster pause --reason freeze").expect(0);
        skip(CHANGE_FREEZE);
        deployment.pass(TASK_SECONDS);
        assertThat(warnings(status())).contains("CertificateExpiring");
        followWarnings();
        story.run("cluster resume");
        close();
    }

    private void scale() throws Exception {
        for (int members : List.of(5, 3)) {
            Files.writeString(fileInGit, SpecWriter.yaml(specInGit().withMembers(members)));
            apply().expect(0);
            deployment.pass(TASK_SECONDS);
            assertThat(deployment.serving()).hasSize(members);
            followWarnings();
        }
    }

    private void loseStore() throws Exception {
        open(new Fault(Set.of("StoreUnreachable", "RpoMissed"), "store"));
        cures.put(OpenFault.STORE_DOWN, OpenFault.STORE_DOWN.open(deployment));
        deployment.pass(ABOVE_RPO_SECONDS);
        followWarnings();
        assertThat(cures).as("the faults that no printed step has cured").isEmpty();
        close();
    }

    /// The members are down for longer than the RPO, as they are for a large database.
    private void restore() throws Exception {
        var delayed = new AtomicBoolean();
        deployment.manager.atEachStep((command, _) -> {
            if (deployment.serving().isEmpty() && !delayed.getAndSet(true)) {
                command.sleep(Duration.ofSeconds(ABOVE_RPO_SECONDS));
            }
        });
        story.day.take(Scenario.Step.RESTORE);
        deployment.manager.atEachStep((_, _) -> {});
        assertThat(delayed).isTrue();
    }

    private ModelMonitor startDaemon() {
        // The first check does not wait for the archiver.
        var started = new ModelMonitor(deployment, Duration.ofSeconds(2), Duration.ofMillis(500));
        deployment.manager.startDaemon();
        deployment.manager.daemon().orElseThrow().renewCertificates();
        return started;
    }

    /// Skips quiet days. The monitor waits until the daemon has done the work of those days.
    private void skip(Duration time) {
        monitor.blind = true;
        deployment.pass(1);
        deployment.site.skip(time);
        deployment.pass(TASK_SECONDS);
        monitor.blind = false;
    }

    private ManagedSpec specInGit() throws IOException {
        return (ManagedSpec) new SpecReader(deployment.store()).readStored(fileInGit).orThrow();
    }

    private void editFlag() throws IOException {
        Map<String, String> flags = Map.of("max-txn-ops", Integer.toString(256 + ++edits));
        Files.writeString(fileInGit, SpecWriter.yaml(specInGit().withFlags(flags)));
    }

    private CommandRun apply() throws IOException, InterruptedException {
        return story.run("cluster apply --wait -f " + fileInGit);
    }

    private JsonNode status() throws IOException, InterruptedException {
        return story.run("cluster status -o json").json();
    }

    private static List<String> warnings(JsonNode status) {
        return status.path("conditions")
                .valueStream()
                .filter(each -> !each.path("severity").asString().equals("info"))
                .map(each -> each.path("reason").asString())
                .toList();
    }

    /// Follows the step that status prints, which must end the first warning, until none is left.
    private void followWarnings() throws IOException, InterruptedException {
        JsonNode status = status();
        var followed = new HashSet<String>();
        while (!warnings(status).isEmpty()) {
            String warning = warnings(status).getFirst();
            assertThat(followed.add(warning))
                    .as("wrong-advice: %s is reported after its step was followed", warning)
                    .isTrue();
            for (String step : RemedyJson.text(status.path("next")).lines().toList()) {
                TwoFaultsSimulationTest.follow(step, deployment, cures);
            }
            deployment.pass(TASK_SECONDS);
            status = status();
        }
    }

    private void open(Fault opened) {
        judgeNotifications();
        fault = opened;
    }

    /// Ends the fault, which must have been notified.
    private void close() {
        int before = judged;
        judgeNotifications();
        assertThat(judged).as("missed-alarm: nothing was sent for %s", fault).isGreaterThan(before);
        fault = Fault.NONE;
    }

    private void awaitResolution(Predicate<String> incident) {
        judgeNotifications();
        for (int second = 0; firing.stream().anyMatch(incident); second++) {
            assertThat(second)
                    .as("false-alarm: %s is not resolved", firing)
                    .isLessThan(RESOLUTION_SECONDS_MAX);
            deployment.pass(1);
            judgeNotifications();
        }
    }

    /// Compares the notifications since the last call with the fault that was open in that time.
    private void judgeNotifications() {
        List<Alert> alerts = monitor.alerts();
        for (Alert alert : alerts.subList(judged, alerts.size())) {
            String incident = Objects.requireNonNull(alert.labels().get("incident"));
            if (alert.endsAt().isPresent()) {
                deployment.manager.log("resolved: " + alert.annotations());
                resolutions.add(alert);
                firing.remove(incident);
                continue;
            }
            String condition = alert.labels().get("condition");
            String summary = alert.annotations().get("summary");
            deployment.manager.log("notification: %s: %s".formatted(condition, summary));
            firing.add(incident);
            lastFiring = Optional.of(alert);
            assertThat(fault.conditions()).as("false-alarm: %s", summary).contains(condition);
            assertThat(summary).as("wrong-cause: %s", condition).containsPattern(fault.cause());
        }
        judged = alerts.size();
    }
}
