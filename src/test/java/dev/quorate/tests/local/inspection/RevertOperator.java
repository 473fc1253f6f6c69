package dev.quorate.tests.local.inspection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.local.inspection.RevertModel.Action;
import dev.quorate.tests.local.inspection.RevertModel.Change;
import dev.quorate.tests.local.inspection.RevertModel.Command;
import dev.quorate.tests.local.inspection.RevertModel.Verdict;
import dev.quorate.tests.local.inspection.RevertSite.Mishap;
import dev.quorate.tests.local.inspection.RevertSite.Write;
import dev.quorate.tests.support.CommandRun;

import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/// Runs one revert to its end, with only the commands that Quorate prints, and compares each run
/// with the [RevertModel].
final class RevertOperator {
    private static final int RUNS_MAX = 7;
    private static final int KILLED = 137;
    private static final Duration TIME_TOLERANCE = Duration.ofSeconds(3);
    private static final Pattern WINDOW =
            Pattern.compile("(?m)^Window +revisions? (\\d+)(?: to (\\d+))?");
    private static final Pattern RECORDED =
            Pattern.compile("\"message\" : \"revisions? ([\\d,-]+)\"");

    private final RevertSite site;
    private final RevertWorkload workload;
    private final RevertModel model;
    private final RandomGenerator random;

    /// The revisions that `--operation` means.
    private final Set<Long> takenBack;

    /// The revisions of all runs of this revert.
    private final Set<Long> written = new TreeSet<>();

    /// Those of runs that were killed or lost a response, which may not have recorded them.
    private final Set<Long> doubtful = new TreeSet<>();

    private Optional<List<String>> takeBack = Optional.empty();

    RevertOperator(RevertSite site, RevertWorkload workload, RandomGenerator random) {
        this(site, workload, random, Set.of());
    }

    private RevertOperator(
            RevertSite site, RevertWorkload workload, RandomGenerator random, Set<Long> takenBack) {
        this.site = site;
        this.workload = workload;
        this.model = workload.model;
        this.random = random;
        this.takenBack = takenBack;
    }

    /// @param planned strikes the first run that gets as far as its writes
    void revert(List<String> first, Mishap planned) throws Exception {
        List<String> command = first;
        Mishap mishap = planned;
        for (int runs = 0; runs < RUNS_MAX; runs++) {
            CommandRun run = runAndCheck(new Command(command), mishap);
            if (run.exitCode() == 0 || run.exitCode() == 3) {
                finish(run);
                return;
            }
            if (WINDOW.matcher(run.out()).find() && !isConflict(run)) {
                mishap = Mishap.NONE;
                workload.work(random.nextInt(8));
            }
            if (run.exitCode() != KILLED) {
                command = follow(run);
            }
        }
        throw new AssertionError("the printed commands do not lead to an end");
    }

    /// Runs the printed take-back, if the revert has written anything.
    void takeBack(Mishap mishap) throws Exception {
        if (takeBack.isPresent()) {
            new RevertOperator(site, workload, random, written).revert(takeBack.get(), mishap);
        }
    }

    private void finish(CommandRun run) throws Exception {
        if (!doubtful.isEmpty()) {
            doubtful.removeAll(recordedRevisions());
            written.removeAll(doubtful);
        }
        takeBack =
                PrintedCommands.reverts(run).stream()
                        .filter(words -> !words.contains("--dry-run"))
                        .findFirst();
        assertThat(takeBack.isPresent())
                .as("a take-back of %s is printed", written)
                .isEqualTo(!written.isEmpty());
        if (!doubtful.isEmpty()) {
            assertThat(run.err()).contains("may not be recorded");
        }
    }

    private Set<Long> recordedRevisions() throws Exception {
        return RECORDED.matcher(workload.quorate("cluster history -o json").expect(0).out())
                .results()
                .flatMap(found -> Stream.of(found.group(1).split(",")))
                .flatMap(range -> revisions(range).boxed())
                .collect(Collectors.toSet());
    }

    /// Runs the commands that prepare a revert, and returns one of the printed reverts.
    private List<String> follow(CommandRun refused) throws Exception {
        for (List<String> command : PrintedCommands.of(refused)) {
            if (command.getFirst().equals("backup")) {
                assertThat(site.run(command, Mishap.NONE, () -> {}).exitCode())
                        .as("%s", command)
                        .isIn(0, 3);
            }
        }
        List<List<String>> reverts = PrintedCommands.reverts(refused);
        assertThat(reverts).as("the printed reverts").isNotEmpty();
        if (!takenBack.isEmpty()) {
            assertThat(reverts)
                    .as("a range would have the writes of others")
                    .allMatch(words -> words.contains("--operation"));
        }
        return reverts.get(random.nextInt(reverts.size()));
    }

    private CommandRun runAndCheck(Command command, Mishap mishap) throws Exception {
        workload.observe(false);
        long start = site.revision();
        Instant startedAt = site.now();
        RevertModel atStart = model.copy();
        List<String> selected =
                model.changes()
                        .map(Change::write)
                        .filter(command::selects)
                        .map(Write::key)
                        .distinct()
                        .toList();

        CommandRun run = site.run(command.words(), mishap, () -> workload.overwriteOneOf(selected));

        workload.observe(true);
        assertThat(site.keys()).as("the keys of the cluster").isEqualTo(model.keys());
        List<Change> during = model.changes().filter(change -> change.revision() > start).toList();
        Set<Long> own =
                during.stream()
                        .filter(Change::byRevert)
                        .map(Change::revision)
                        .collect(Collectors.toSet());
        written.addAll(own);
        if (mishap == Mishap.SIGKILL || mishap == Mishap.LOST_RESPONSE) {
            doubtful.addAll(own);
        }

        if (run.exitCode() != 0 && !WINDOW.matcher(run.out()).find()) {
            assertThat(own).as("the writes of a refused revert").isEmpty();
            checkRefusal(atStart, command, startedAt, run);
            return run;
        }
        Map<String, Verdict> plan = atStart.plan(command, window(atStart, command, startedAt, run));
        checkCounts(plan, run);
        if (command.policy().equals("fail") && count(plan, Action.CONFLICT) > 0) {
            assertThat(isConflict(run)).as("the conflicts are refused").isTrue();
            assertThat(own).as("the writes of a refused revert").isEmpty();
            return run;
        }
        var wanted = new TreeMap<>(plan);
        wanted.values().removeIf(verdict -> !verdict.isWritten(command.policy()));
        if (mishap == Mishap.NONE && !wanted.isEmpty() && wanted.size() <= site.operationsMax()) {
            assertThat(own).as("the transactions of a small revert").hasSize(1);
        }
        checkWrites(wanted, during, mishap, run);
        return run;
    }

    private static boolean isConflict(CommandRun run) {
        return run.err().contains("changed since the window");
    }

    /// The story leaves no gaps, so only a cluster without a daemon has a reason for a refusal.
    private void checkRefusal(
            RevertModel atStart, Command command, Instant startedAt, CommandRun run) {
        assertThat(site.hasDaemon()).as("a refusal although a daemon runs").isFalse();
        if (!run.err().contains("cannot tell which changes")) {
            assertThat(run.err()).contains("quorate backup now");
        }
        if (command.option("--since").isEmpty()) {
            return;
        }
        List<Command> offered =
                PrintedCommands.reverts(run).stream()
                        .map(Command::new)
                        .filter(each -> each.option("--revisions").isPresent())
                        .toList();
        if (!offered.isEmpty()) {
            checkHasAllInside(atStart, command, startedAt, named(offered.getLast()));
        }
        if (offered.size() > 1) {
            checkHasNoneOutside(atStart, command, startedAt, named(offered.getFirst()));
        }
    }

    /// Returns the revisions that a command means. For times, those are the printed ones, which
    /// must agree with the times.
    private LongPredicate window(
            RevertModel atStart, Command command, Instant startedAt, CommandRun run) {
        if (command.option("--operation").isPresent()) {
            return takenBack::contains;
        }
        if (command.option("--revisions").isPresent()) {
            return named(command);
        }
        LongPredicate printed = _ -> false;
        Matcher line = WINDOW.matcher(run.out());
        if (line.find()) {
            printed =
                    within(
                            line.group(1)
                                    + "-"
                                    + Objects.requireNonNullElse(line.group(2), line.group(1)));
        }
        checkHasAllInside(atStart, command, startedAt, printed);
        checkHasNoneOutside(atStart, command, startedAt, printed);
        return printed;
    }

    private static void checkHasAllInside(
            RevertModel atStart, Command command, Instant startedAt, LongPredicate window) {
        Instant from = time(command, "--since", startedAt).plus(TIME_TOLERANCE);
        // `now` needs no tolerance: it includes everything that the cluster has.
        Instant to =
                command.options("--until").contains("now")
                        ? Instant.MAX
                        : time(command, "--until", startedAt).minus(TIME_TOLERANCE);
        assertThat(
                        atStart.changes()
                                .filter(change ->
                                        command.selects(change.write())
                                                && !window.test(change.revision())))
                .as("the changes that are left out")
                .noneMatch(change ->
                        change.notBefore().isAfter(from) && change.notAfter().isBefore(to));
    }

    private static void checkHasNoneOutside(
            RevertModel atStart, Command command, Instant startedAt, LongPredicate window) {
        Instant from = time(command, "--since", startedAt).minus(TIME_TOLERANCE);
        Instant to = time(command, "--until", startedAt).plus(TIME_TOLERANCE);
        assertThat(
                        atStart.changes()
                                .filter(change ->
                                        command.selects(change.write())
                                                && window.test(change.revision())))
                .as("the changes that are selected")
                .noneMatch(change ->
                        change.notAfter().isBefore(from) || change.notBefore().isAfter(to));
    }

    private static Instant time(Command command, String option, Instant now) {
        String text = command.option(option).orElseThrow();
        return text.equals("now") ? now : Instant.parse(text);
    }

    private static LongPredicate named(Command command) {
        return within(command.option("--revisions").orElseThrow());
    }

    private static LongPredicate within(String range) {
        return revisions(range).boxed().collect(Collectors.toSet())::contains;
    }

    private static LongStream revisions(String range) {
        List<Long> ends = Stream.of(range.split("-")).map(Long::valueOf).toList();
        return LongStream.rangeClosed(ends.getFirst(), ends.getLast());
    }

    private static void checkCounts(Map<String, Verdict> plan, CommandRun run) {
        if (plan.isEmpty()) {
            assertThat(run.out()).contains("The window has no ");
            return;
        }
        assertThat(run.words())
                .contains(
                        "Keys %d to create, %d to update, %d to delete, %d unchanged, %d conflict"
                                .formatted(
                                        count(plan, Action.CREATE),
                                        count(plan, Action.UPDATE),
                                        count(plan, Action.DELETE),
                                        count(plan, Action.UNCHANGED),
                                        count(plan, Action.CONFLICT)));
        if (count(plan, Action.LEASED) > 0) {
            assertThat(run.words())
                    .contains("Left out %d key".formatted(count(plan, Action.LEASED)));
        }
    }

    private static long count(Map<String, Verdict> plan, Action action) {
        return plan.values().stream().filter(verdict -> verdict.action() == action).count();
    }

    /// A revert writes only wanted states, and never over a write that is newer than its plan. Its
    /// exit code tells whether it has written all of them.
    ///
    /// @param during the changes while the command ran, in order for each key
    private static void checkWrites(
            Map<String, Verdict> wanted, List<Change> during, Mishap mishap, CommandRun run) {
        var missing = new TreeSet<>(wanted.keySet());
        var changedByOthers = new HashSet<String>();
        for (Change change : during) {
            String key = change.write().key();
            if (!change.byRevert()) {
                changedByOthers.add(key);
                continue;
            }
            assertThat(missing.remove(key)).as("%s is to be written", key).isTrue();
            assertThat(changedByOthers).as("the writes since the plan").doesNotContain(key);
            assertThat(change.write().value())
                    .as(key)
                    .isEqualTo(Objects.requireNonNull(wanted.get(key)).wanted());
        }
        switch (run.exitCode()) {
            case 0 -> assertThat(missing).as("the keys that were not reverted").isEmpty();
            case 3 ->
                    assertThat(missing)
                            .as("the keys that were not reverted")
                            .isNotEmpty()
                            .isSubsetOf(changedByOthers);
            default -> assertThat(mishap).as("the cause of the failure").isNotEqualTo(Mishap.NONE);
        }
    }
}
