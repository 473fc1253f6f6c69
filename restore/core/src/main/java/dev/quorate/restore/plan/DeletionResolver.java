package dev.quorate.restore.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.KeyText;
import dev.quorate.Text;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.history.LiveRevision;
import dev.quorate.backup.log.RecoveryWindow.Range;
import dev.quorate.restore.plan.DeleteSearch.Deletion;
import dev.quorate.restore.plan.DeleteSearch.Undetermined;
import dev.quorate.restore.plan.Resolution.Unreachable;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Resolves `--before-delete` from the result of a [DeleteSearch], or says why the last deletion is
/// unknown.
final class DeletionResolver {
    private static final Duration USUAL_LAG_MAX = Duration.ofMinutes(1);

    private final RestorePointResolver resolver;
    private final RestorableCatalog catalog;
    private final Optional<LiveRevision> live;
    private final DeleteSearch search;
    private final RestoreTarget.BeforeDelete target;

    DeletionResolver(RestorePointResolver resolver, RestoreTarget.BeforeDelete target) {
        this.resolver = resolver;
        this.catalog = resolver.catalog();
        this.live = resolver.live();
        this.search = new DeleteSearch(catalog, resolver.log(), resolver.bases(), resolver.clock());
        this.target = target;
    }

    Resolution resolve() throws IOException, InterruptedException {
        Optional<Instant> limit = target.before().map(RestoreTarget::time);
        var found = search.find(target.key(), limit.orElse(Instant.MAX));
        var until = limit.map(time -> " before " + Text.exactTime(time)).orElse("");
        String unsearched =
                isOutrun() ? "; the running cluster's later changes were not searched" : "";
        if (found.isEmpty()) {
            return new Unreachable(
                    Failure.TARGET_UNREACHABLE,
                    ErrorCode.NO_SUCH_DELETE,
                    "no deletion of key '%s'%s found in the backups%s"
                            .formatted(KeyText.of(target.key()), until, unsearched),
                    catalog,
                    Optional.empty(),
                    Optional.empty());
        }
        return switch (found.get()) {
            case DeleteSearch.UnknownKey _ ->
                    new Unreachable(
                            Failure.NOT_FOUND,
                            ErrorCode.NO_SUCH_KEY,
                            "key '%s' does not exist in the backups%s"
                                    .formatted(KeyText.of(target.key()), unsearched),
                            catalog,
                            Optional.empty(),
                            Optional.empty());
            case Undetermined(var why, var before, var after) ->
                    new Unreachable(
                            Failure.TARGET_UNREACHABLE,
                            RestorePointResolver.outside(before.isPresent() && after.isPresent()),
                            "cannot determine the last deletion of key '%s'%s: %s"
                                    .formatted(KeyText.of(target.key()), until, why),
                            catalog,
                            before,
                            after);
            case Deletion deletion when mayBeDeletedAgain(deletion) ->
                    new Unreachable(
                            Failure.TARGET_UNREACHABLE,
                            ErrorCode.DELETION_NOT_ARCHIVED,
                            "cannot determine the last deletion of key '%s'%s: it was deleted at revision %d, but may have been deleted again in revisions %d to %d, which are in no backup"
                                    .formatted(
                                            KeyText.of(target.key()),
                                            until,
                                            deletion.revision(),
                                            lastSearched().last() + 1,
                                            live.orElseThrow().revision()),
                            catalog,
                            Optional.of(
                                    new NearestPoint(
                                            deletion.lineage(),
                                            deletion.revision() - 1,
                                            Optional.empty())),
                            Optional.empty());
            case Deletion deletion ->
                    at(deletion.lineage(), deletion.revision() - 1, List.of(reason(deletion)));
        };
    }

    private String reason(Deletion deletion) {
        return "Key '%s' was deleted at revision %d%s. Using the revision before it."
                .formatted(
                        KeyText.of(target.key()),
                        deletion.revision(),
                        deletion.time()
                                .map(TimeExplanation::between)
                                .map(when -> ", " + when)
                                .orElse(""));
    }

    /// Resolves the last revision before the deletion, and says which changes were not searched.
    Resolution at(LineageId lineage, long revision, List<String> reason) throws IOException {
        var explanation = new ArrayList<>(reason);
        if (isOutrun()) {
            explanation.add(
                    "Revisions %d to %d are not archived yet, and were not searched."
                            .formatted(lastSearched().last() + 1, live.orElseThrow().revision()));
        }
        return resolver.at(target, lineage, revision, explanation);
    }

    /// A busy cluster is always slightly ahead of its backups. That alone is no reason to refuse,
    /// because the key would have to be both created and deleted in that short time.
    private boolean mayBeDeletedAgain(Deletion deletion) {
        if (!isOutrun()) {
            return false;
        }
        return deletion.recreated()
                || lastSearched().end().plus(USUAL_LAG_MAX).isBefore(live.orElseThrow().at());
    }

    /// Returns whether the running cluster has later changes that may include the deletion.
    private boolean isOutrun() {
        Range searched = lastSearched();
        return target.before().filter(time -> searched.until().isAfter(time.time())).isEmpty()
                && live.filter(now -> now.atStart() > searched.last()).isPresent();
    }

    /// The search also reads a snapshot with a suspect key count.
    private Range lastSearched() {
        return catalog.lastRange(catalog.withoutLost(catalog.lineages()).getFirst());
    }
}
