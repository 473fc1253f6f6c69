package dev.quorate.restore.kubernetes.revert;

import dev.quorate.backup.kubernetes.ObjectGuard;
import dev.quorate.backup.kubernetes.UnreadableValueException;
import dev.quorate.restore.kubernetes.KubeClient;
import dev.quorate.restore.kubernetes.OwnerPatch;
import dev.quorate.restore.kubernetes.fields.FieldOwners;
import dev.quorate.restore.kubernetes.revert.RevertStep.Action;

import tools.jackson.databind.node.ObjectNode;

import java.io.IOException;
import java.util.Optional;
import java.util.stream.Stream;

/// Patches or deletes one object, on the condition that it is still as the plan saw it. Controllers
/// change the version all the time, so a changed object is planned again, and is written if the
/// plan is the same.
record ObjectWriter(ObjectPlanner planner) {
    private static final int ATTEMPTS_MAX = 10;

    /// Lets the API server check a step without writing it.
    void validate(RevertStep step) throws InterruptedException {
        if (step.action != Action.UPDATE && step.action != Action.DELETE) {
            return;
        }
        KubeClient.Response response = send(step, true);
        if (!response.ok() && !response.outdated() && !response.notFound()) {
            step.set(Action.FAIL, reason(response));
        }
    }

    void write(RevertStep step) throws IOException, InterruptedException {
        RevertStep current = step;
        for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
            KubeClient.Response response = send(current, false);
            if (response.ok()) {
                step.written = true;
                if (current.decision instanceof ObjectDecision.Patch patch) {
                    returnFields(step, patch.owners(), response);
                }
                return;
            }
            if (!response.outdated() && !response.notFound()) {
                step.set(Action.FAIL, reason(response));
                return;
            }

            current = planAgain(step);
            if (current.action == Action.UNCHANGED) {
                step.set(Action.UNCHANGED, "");
                return;
            }
            if (!isSamePlan(step, current)) {
                break;
            }
        }
        step.set(Action.FAIL, "another client changed it during the revert");
    }

    private KubeClient.Response send(RevertStep step, boolean dryRun) throws InterruptedException {
        if (step.decision instanceof ObjectDecision.Patch patch) {
            ObjectNode body = patch.patch().deepCopy();
            body.withObjectProperty("metadata").put("resourceVersion", step.resourceVersion);
            return planner.api().patchStrictly(step.path, body, dryRun);
        }
        return planner.api().delete(step.path, step.uid, step.resourceVersion, dryRun);
    }

    /// For an invalid patch, the server quotes the whole object, which may be a Secret.
    private static String reason(KubeClient.Response response) {
        return response.message().replaceFirst("(?s)patch: Invalid value: \".*}\": ", "");
    }

    private RevertStep planAgain(RevertStep step) throws IOException, InterruptedException {
        var again = new RevertStep(step.log);
        try {
            ObjectReplay replay = ObjectGuard.call(() -> planner.replay(step.log)).orElseThrow();
            ObjectGuard.call(() -> {
                planner.decide(again, replay);
                return again;
            });
        } catch (UnreadableValueException unreadable) {
            again.set(Action.FAIL, unreadable.reason());
        }
        return again;
    }

    private static boolean isSamePlan(RevertStep planned, RevertStep again) {
        return planned.action == again.action
                && planned.uid.equals(again.uid)
                && planned.conflict.equals(again.conflict)
                && planned.fields().equals(again.fields());
    }

    /// The server gives each changed field to the writer, even if the same request says otherwise.
    /// So the owners need a second write.
    private void returnFields(RevertStep step, FieldOwners wanted, KubeClient.Response written)
            throws InterruptedException {
        Optional<String> problem =
                OwnerPatch.apply(planner.api(), step.path, written.body(), wanted);
        if (problem.isPresent()) {
            step.warnings =
                    Stream.concat(
                                    step.warnings.stream(),
                                    Stream.of(
                                            "its fields did not return to their owners: "
                                                    + problem.get()))
                            .toList();
        }
    }
}
