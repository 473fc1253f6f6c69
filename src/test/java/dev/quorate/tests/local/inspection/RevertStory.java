package dev.quorate.tests.local.inspection;

import dev.quorate.tests.local.inspection.RevertSite.Mishap;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/// A bad script runs among good clients, and a [RevertOperator] reverts it and takes the revert
/// back. A seed selects the writes, the command and its mishap.
public final class RevertStory {
    private static final int ACCIDENTS = 2;

    private final RevertSite site;
    private final RandomGenerator random;
    private final RevertWorkload workload;

    /// When the script has run.
    private record Accident(long firstRevision, long lastRevision, Instant since, Instant until) {}

    public RevertStory(RevertSite site, long seed) {
        this.site = site;
        this.random = new SplittableRandom(seed).split();
        this.workload = new RevertWorkload(site, random);
    }

    public void play() throws Exception {
        for (int i = 0; i < ACCIDENTS; i++) {
            workload.fill("/app/config/", 6);
            workload.fill("/app/orders/", workload.pick(List.of(5, 30, 300)));
            workAndMaintain();
            Accident accident = runBadScript();
            workAndMaintain();

            Mishap mishap = workload.pick(site.mishaps());
            var operator = new RevertOperator(site, workload, random);
            operator.revert(command(accident, mishap), mishap);

            workAndMaintain();
            operator.takeBack(workload.pick(site.mishaps()));
        }
    }

    /// Deletes many keys, interrupts their revert, continues it and takes it back.
    void playInterruption(int keys) throws Exception {
        workload.fill("/app/orders/", keys);
        workload.deletePrefix("/app/");
        var operator = new RevertOperator(site, workload, random);
        operator.revert(
                typed("revert --deleted /app/ --revisions " + site.revision()), Mishap.SIGINT);
        operator.takeBack(Mishap.NONE);
    }

    private void workAndMaintain() throws Exception {
        workload.work(random.nextInt(15));
        workload.maintain();
        workload.work(random.nextInt(15));
    }

    private Accident runBadScript() throws Exception {
        Instant since = site.now();
        long first = site.revision() + 1;
        workload.fill("/app/junk/", 1);
        for (int steps = random.nextInt(1, 7); steps > 0; steps--) {
            workload.doHarm();
            workload.work(random.nextInt(8));
            if (random.nextInt(3) == 0) {
                workload.maintain();
            }
        }
        return new Accident(first, site.revision(), since, site.now());
    }

    private List<String> command(Accident accident, Mishap mishap) throws Exception {
        if (random.nextInt(5) == 0) {
            List<List<String>> rows =
                    PrintedCommands.reverts(
                            site.run(typed("backup log --deleted /app/"), Mishap.NONE, () -> {}));
            if (!rows.isEmpty()) {
                return workload.pick(rows);
            }
        }
        String policy =
                workload.pick(
                        List.of(
                                "",
                                "--on-conflict fail",
                                "--on-conflict skip",
                                "--on-conflict overwrite"));
        return typed("revert %s %s %s".formatted(selection(), window(accident, mishap), policy));
    }

    private String selection() {
        if (random.nextInt(8) == 0) {
            return "--key /app/config/" + random.nextInt(8);
        }
        var selection =
                new StringBuilder(
                        workload.pick(
                                List.of(
                                        "--prefix /app/",
                                        "--prefix /app/",
                                        "--prefix /",
                                        "--deleted /app/",
                                        "--deleted /app/config/")));
        while (random.nextInt(3) == 0) {
            selection.append(" --exclude ").append(workload.pick(RevertWorkload.PREFIXES));
        }
        return selection.toString();
    }

    private String window(Accident accident, Mishap mishap) {
        if (random.nextBoolean()) {
            return "--revisions %d-%d".formatted(accident.firstRevision(), accident.lastRevision());
        }
        // A killed command is typed again, and `now` would then be another window.
        boolean untilNow = mishap != Mishap.SIGKILL && random.nextInt(3) == 0;
        return "--since %s --until %s"
                .formatted(accident.since(), untilNow ? "now" : accident.until());
    }

    private List<String> typed(String command) {
        var words = new ArrayList<>(PrintedCommands.words(command + " -c " + RevertSite.CLUSTER));
        words.addAll(site.access());
        return words;
    }
}
