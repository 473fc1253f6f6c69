package dev.quorate.cli.backup;

import dev.quorate.Text;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.backup.status.ArchiverStatus;
import dev.quorate.backup.status.SpoolState;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.output.Document;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.observe.ClusterView;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;

@Command(
        name = "status",
        description = {
            "Show how far the archive is, beside how far the cluster is.",
            "The store is asked what it has; a daemon is not needed for it."
        },
        footer = "  quorate backup archive status -c dev")
public final class ArchiveStatusCommand extends BaseCommand {
    private static final Duration LOOK_DEADLINE = Duration.ofSeconds(2);

    @Mixin private ClusterOption option;
    @Mixin private StoreOptions store;
    @Mixin private OutputOptions output;

    /// @param newest the last segment of any lineage
    /// @param cluster its revision now; empty when no member answers
    /// @param quorum whether it has one, so that this is all there is
    /// @param following whether a daemon follows it, from a snapshot that is stored
    private record Found(
            Optional<LogCatalog.Entry> newest,
            OptionalLong cluster,
            boolean quorum,
            SpoolState spool,
            Optional<ArchiverHeartbeat> daemon,
            boolean following,
            LogCatalog log) {
        /// The last revision that is stored. While nothing has changed since the daemon's snapshot,
        /// that is all there is.
        OptionalLong archived() {
            return newest.isPresent()
                    ? OptionalLong.of(newest.get().last())
                    : following
                            ? OptionalLong.of(daemon.orElseThrow().archivedRevision())
                            : OptionalLong.empty();
        }

        /// How many revisions the cluster is ahead; empty where that cannot be compared.
        OptionalLong behind() {
            return archived().isPresent() && cluster.isPresent() && !setBack()
                    ? OptionalLong.of(Math.max(0, cluster.getAsLong() - archived().getAsLong()))
                    : OptionalLong.empty();
        }

        /// The archive was looked at first. A daemon that follows opens a lineage of its own for
        /// that.
        boolean setBack() {
            return quorum
                    && !following
                    && archived().isPresent()
                    && cluster.isPresent()
                    && cluster.getAsLong() < archived().getAsLong();
        }
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        try (var scope = BackupScope.named(app(), option.name, store.address(spec.commandLine()))) {
            scope.tellTrust(terminal);
            var log = scope.log().catalogue();
            var now = app().clock().instant();
            var daemon =
                    scope.cluster().isPresent()
                            ? ArchiverHeartbeat.read(scope.cluster().get().state())
                            : Optional.<ArchiverHeartbeat>empty();
            var cluster =
                    scope.cluster().isPresent()
                            ? Optional.of(scope.cluster().get().observe(LOOK_DEADLINE))
                            : Optional.<ClusterView>empty();
            var found =
                    new Found(
                            log.newest(),
                            cluster.map(ClusterView::revision).stream()
                                    .filter(revision -> revision > 0)
                                    .mapToLong(Long::longValue)
                                    .findFirst(),
                            cluster.filter(view -> view.quorum().held()).isPresent(),
                            scope.cluster().isPresent()
                                    ? SpoolState.of(scope.cluster().get().state())
                                    : new SpoolState(0, 0),
                            daemon,
                            scope.ownStore()
                                    && daemon.filter(note -> follows(note, now)).isPresent(),
                            log);
            if (output.format.document()) {
                terminal.data(document(scope.name(), found, now), output.format);
            } else {
                show(found, now, terminal);
            }
            return found.archived().isEmpty()
                            || found.setBack()
                            || !log.missed().isEmpty()
                            || !log.alarming().isEmpty()
                    ? ExitCode.WARNINGS
                    : ExitCode.DONE;
        }
    }

    private static boolean follows(ArchiverHeartbeat note, Instant now) {
        return note.running(now)
                && note.state().equals(ArchiverStatus.State.FOLLOWING.text())
                && note.archivedRevision() > 0;
    }

    private static void show(Found found, Instant now, Terminal terminal) {
        if (found.archived().isEmpty()) {
            terminal.data("nothing is archived");
        } else if (found.newest().isEmpty()) {
            terminal.data(
                    "archived   revision %d, by a snapshot; no change after it is stored yet"
                            .formatted(found.archived().getAsLong()));
        } else {
            var newest = found.newest().get();
            terminal.data(
                    "archived   revision %d, received %s ago"
                            .formatted(
                                    newest.last(),
                                    Text.age(Duration.between(newest.segment().notAfter(), now))));
            terminal.data("lineage    " + newest.lineage());
        }
        terminal.data(
                "cluster    "
                        + (found.cluster().isPresent()
                                ? "revision " + found.cluster().getAsLong()
                                : "does not answer"));
        found.behind()
                .ifPresent(count -> terminal.data("behind     %d revisions".formatted(count)));
        if (found.setBack()) {
            terminal.data(
                    "           before what is archived: it was set back, and its new history is"
                            + " archived once a daemon runs");
        }
        terminal.data(
                "spool      %d segments, %s"
                        .formatted(found.spool().segments(), Text.size(found.spool().bytes())));
        found.daemon().ifPresent(note -> terminal.data("daemon     " + daemon(note, now)));
        found.daemon()
                .filter(note -> note.running(now))
                .flatMap(ArchiverHeartbeat::usersChanged)
                .filter(changed -> changed)
                .ifPresent(_ ->
                        terminal.data(
                                "users      they or roles have changed; the next snapshot will"
                                        + " have that"));
        found.log().gaps().stream()
                .filter(gap -> !gap.intended())
                .forEach(gap ->
                        terminal.data(
                                "gap        revisions %d to %d: %s"
                                        .formatted(
                                                gap.first(),
                                                gap.last(),
                                                Text.printable(gap.reason()))));
        found.log()
                .unusable()
                .forEach(object ->
                        terminal.note(
                                "not usable: %s %s"
                                        .formatted(object.key(), Text.printable(object.reason()))));
    }

    private static String daemon(ArchiverHeartbeat note, Instant now) {
        if (!note.running(now)) {
            return "no archiver runs; the last one said %s ago: %s%s"
                    .formatted(
                            Text.age(Duration.between(note.at(), now)),
                            note.state(),
                            note.problem().isEmpty() ? "" : ", " + note.problem());
        }
        return "%s%s%s"
                .formatted(
                        note.state(),
                        note.currentAsOf()
                                .map(current ->
                                        ", all up to %s ago is stored"
                                                .formatted(
                                                        Text.age(Duration.between(current, now))))
                                .orElse(""),
                        note.problem().isEmpty() ? "" : ", " + note.problem());
    }

    private static Document document(String cluster, Found found, Instant now) {
        return new Document()
                .with("cluster", cluster)
                .with(
                        "lineage",
                        found.newest()
                                .map(LogCatalog.Entry::lineage)
                                .map(LineageId::text)
                                .orElse(null))
                .with("archivedRevision", orNull(found.archived()))
                .with(
                        "archivedAt",
                        found.newest().map(at -> at.segment().notAfter().toString()).orElse(null))
                .with("clusterRevision", orNull(found.cluster()))
                .with("behindRevisions", orNull(found.behind()))
                .with("segments", found.log().segments().size())
                .with(
                        "spool",
                        new Document()
                                .with("segments", found.spool().segments())
                                .with("bytes", found.spool().bytes()))
                .with(
                        "daemon",
                        found.daemon()
                                .<Object>map(note ->
                                        new Document()
                                                .with("running", note.running(now))
                                                .with("state", note.state())
                                                .with("receivedRevision", note.receivedRevision())
                                                .with("archivedRevision", note.archivedRevision())
                                                .with(
                                                        "currentAsOf",
                                                        note.currentAsOf()
                                                                .map(Instant::toString)
                                                                .orElse(null))
                                                .with(
                                                        "usersChanged",
                                                        note.usersChanged().orElse(null))
                                                .with(
                                                        "problem",
                                                        note.problem().isEmpty()
                                                                ? null
                                                                : note.problem())
                                                .fields())
                                .orElse(null))
                .with(
                        "gaps",
                        found.log().gaps().stream()
                                .map(gap ->
                                        new Document()
                                                .with("lineage", gap.lineage().text())
                                                .with("firstRevision", gap.first())
                                                .with("lastRevision", gap.last())
                                                .with("reason", gap.reason())
                                                .with("recordedAt", gap.recordedAt().toString())
                                                .fields())
                                .toList());
    }

    private static @Nullable Long orNull(OptionalLong number) {
        return number.isPresent() ? number.getAsLong() : null;
    }
}
