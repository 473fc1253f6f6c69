package dev.quorate.restore.kubernetes.revert;

import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.backup.kubernetes.DecodedObject;
import dev.quorate.backup.kubernetes.ObjectGuard;
import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.backup.kubernetes.UnreadableValueException;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.restore.keys.OnConflict;
import dev.quorate.restore.kubernetes.KubeClient;
import dev.quorate.restore.kubernetes.ObjectRestorer;
import dev.quorate.restore.kubernetes.ObjectRules;
import dev.quorate.restore.kubernetes.ObjectSelection;
import dev.quorate.restore.kubernetes.revert.RevertStep.Action;

import tools.jackson.databind.node.ObjectNode;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/// The steps that take back the selected changes to objects, checked on the API server. Making it
/// changes nothing.
public final class ObjectRevertPlan {
    private static final int REQUESTS_AT_ONCE = 8;

    /// The heap that a step takes, as measured for a Deployment, beside a multiple of the object's
    /// size.
    private static final long STEP_BYTES = 16 << 10;

    private static final int COPIES_PER_STEP = 3;

    private final ObjectPlanner planner;
    private final Map<ResourceKey, RevertStep> steps = new ConcurrentHashMap<>();
    private final SortedMap<String, Long> writers = new TreeMap<>();
    private final Map<ResourceKey, List<String>> unattributed = new HashMap<>();
    private List<RevertStep> ordered = List.of();
    private ObjectRestorer restorer;
    private long withoutWriter;
    private long controllerChanges;
    private long deletionsEnd;
    private long heapBytes;

    /// Changes to an object that have no writer, and are therefore not selected.
    public record Unattributed(@JsonUnwrapped ResourceKey key, List<String> changes) {}

    private ObjectRevertPlan(ObjectPlanner planner) throws InterruptedException {
        this.planner = planner;
        this.controllerChanges = planner.versions().transientChanges();
        this.restorer = ObjectRestorer.plan(planner.api(), List.of(), _ -> false);
    }

    public static ObjectRevertPlan of(ObjectVersions versions, KubeClient api, OnConflict policy)
            throws IOException, InterruptedException {
        var plan = new ObjectRevertPlan(new ObjectPlanner(versions, api, policy));
        List<ObjectVersions.Log> logs = versions.logs();
        inParallel(logs, plan::add);
        plan.ordered =
                logs.stream()
                        .flatMap(log -> Optional.ofNullable(plan.steps.get(log.key)).stream())
                        .toList();
        plan.planCreations();
        inParallel(plan.ordered, new ObjectWriter(plan.planner)::validate);
        return plan;
    }

    private static <T> void inParallel(List<T> items, FanOut.Each<T> action)
            throws IOException, InterruptedException {
        for (List<T> some :
                items.stream().gather(Gatherers.windowFixed(REQUESTS_AT_ONCE)).toList()) {
            FanOut.onAll(some, action);
        }
    }

    private void add(ObjectVersions.Log log) throws IOException, InterruptedException {
        var step = new RevertStep(log);
        try {
            Optional<ObjectReplay> replay = ObjectGuard.call(() -> planner.replay(log));
            replay.ifPresentOrElse(found -> count(log, found), () -> countControlled(log));
            if (replay.filter(ObjectReplay::isSelected).isPresent()) {
                reserveHeap(log);
                ObjectGuard.call(() -> {
                    planner.decide(step, replay.get());
                    return step;
                });
                if (step.action == Action.UNCHANGED
                        && replay.get().isCreated()
                        && replay.get().deleted().isPresent()) {
                    // It existed neither before nor after the selected changes.
                    return;
                }
            } else if (replay.filter(ObjectReplay::deletionBeganEarlier).isPresent()) {
                step.set(Action.SKIP, "its deletion began before the window");
            } else {
                return;
            }
        } catch (UnreadableValueException unreadable) {
            step.set(Action.FAIL, unreadable.reason());
        }
        steps.put(log.key, step);
    }

    private synchronized void countControlled(ObjectVersions.Log log) {
        for (ObjectVersions.Version version : log.versions) {
            if (version.inWindow()
                    && (version.bytes() == 0 || !planner.versions().scope().deletionsOnly())) {
                controllerChanges++;
            }
        }
    }

    private synchronized void count(ObjectVersions.Log log, ObjectReplay replay) {
        controllerChanges += replay.controllerChanges();
        for (Optional<String> writer : replay.writers()) {
            if (writer.isPresent()) {
                writers.merge(writer.get(), 1L, Long::sum);
            } else {
                withoutWriter++;
            }
        }
        if (!replay.unattributed().isEmpty()) {
            unattributed.put(log.key, replay.unattributed());
        }
        if (ObjectRules.isContainer(log.key)) {
            deletionsEnd = Math.max(deletionsEnd, replay.deletionEndedLater());
        }
    }

    private synchronized void reserveHeap(ObjectVersions.Log log) {
        int largest =
                Stream.concat(log.before().stream(), log.versions.stream())
                        .mapToInt(ObjectVersions.Version::bytes)
                        .max()
                        .orElse(0);
        heapBytes += STEP_BYTES + (long) COPIES_PER_STEP * largest;
        if (heapBytes > Runtime.getRuntime().maxMemory() / 2) {
            throw ErrorCode.TOO_MANY_KEYS.error(
                    "the objects to revert do not fit in this heap",
                    Remedy.check(
                            "revert one namespace or kind at a time, or set"
                                    + " QUORATE_JAVA_OPTS=-Xmx2g"));
        }
    }

    private void planCreations() throws InterruptedException {
        var entries = new ArrayList<ObjectSelection.Entry>();
        for (RevertStep step : ordered) {
            if (step.action == Action.CREATE
                    && step.decision instanceof ObjectDecision.Create(ObjectNode object)) {
                try {
                    entries.add(
                            ObjectGuard.call(() ->
                                    ObjectSelection.Entry.of(
                                            step.key(), new DecodedObject(object, List.of()))));
                } catch (UnreadableValueException odd) {
                    step.set(Action.FAIL, odd.reason());
                }
            }
        }
        restorer =
                ObjectRestorer.plan(
                        planner.api(),
                        ObjectSelection.ordered(entries),
                        planner.versions().scope()::names);
        restorer.validate();
        takeOutcomes();
    }

    private void takeOutcomes() {
        Set<ResourceKey> created = restorer.created();
        restorer.forEachOutcome((key, outcome) -> {
            RevertStep step = Objects.requireNonNull(steps.get(key));
            step.warnings = outcome.warnings().stream().distinct().toList();
            step.written = created.contains(key);
            switch (outcome.action()) {
                case CREATE, VALIDATED, CREATED -> step.set(Action.CREATE, outcome.detail());
                case EXISTS -> step.set(Action.UNCHANGED, "");
                case SKIPPED -> step.set(Action.SKIP, outcome.detail());
                case FAILED -> step.set(Action.FAIL, outcome.detail());
            }
        });
    }

    /// Writes configuration before workloads, and deletes last. An object that fails does not stop
    /// the others.
    public void apply() throws IOException, InterruptedException {
        var writer = new ObjectWriter(planner);
        try {
            restorer.create(ObjectRules::isPrerequisite);
            write(
                    writer,
                    step -> step.action == Action.UPDATE && ObjectRules.isPrerequisite(step.key()),
                    ordered);
            restorer.apply();
            write(writer, step -> step.action == Action.UPDATE && !step.written, ordered);
            write(writer, step -> step.action == Action.DELETE, ordered.reversed());
        } finally {
            takeOutcomes();
        }
    }

    /// Objects of one rank do not depend on each other.
    private static void write(
            ObjectWriter writer, Predicate<RevertStep> wanted, List<RevertStep> steps)
            throws IOException, InterruptedException {
        Map<Integer, List<RevertStep>> ranks =
                steps.stream()
                        .filter(wanted)
                        .collect(
                                Collectors.groupingBy(
                                        step -> ObjectRules.rank(step.key()),
                                        LinkedHashMap::new,
                                        Collectors.toList()));
        for (List<RevertStep> rank : ranks.values()) {
            inParallel(rank, writer::write);
        }
    }

    /// Returns the steps in the order of their kinds.
    public List<RevertStep> steps() {
        return ordered;
    }

    /// Returns whether [#apply] would change the cluster.
    public boolean hasChanges() {
        return restorer.hasChanges() || ordered.stream().anyMatch(step -> step.action.writes());
    }

    /// Returns the commands that remove the causes of failures.
    public List<Remedy> remedies() {
        return restorer.remedies();
    }

    /// Returns the number of changes in the window for each writer, without controllers.
    public SortedMap<String, Long> writers() {
        return Collections.unmodifiableSortedMap(writers);
    }

    public long changesWithoutWriter() {
        return withoutWriter;
    }

    public long controllerChanges() {
        return controllerChanges;
    }

    public List<Unattributed> unattributed() {
        return unattributed.entrySet().stream()
                .map(entry -> new Unattributed(entry.getKey(), entry.getValue()))
                .sorted(
                        Comparator.comparing((Unattributed one) -> one.key().namespace())
                                .thenComparing(one -> one.key().text()))
                .toList();
    }

    /// Returns the last revision of a selected deletion of a namespace or a definition that
    /// continued after the window, or 0.
    public long deletionsEnd() {
        return deletionsEnd;
    }
}
