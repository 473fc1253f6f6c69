package dev.quorate.cli.restore;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.restore.InspectionSkipped;
import dev.quorate.app.restore.RestoreContents;
import dev.quorate.app.restore.RestorePreview;
import dev.quorate.app.restore.RestoreRequest;
import dev.quorate.app.restore.RestoreResult;
import dev.quorate.app.restore.RestoreService;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.kubernetes.KubernetesEncryptionKey;
import dev.quorate.cli.command.Terminal;
import dev.quorate.manager.replace.PlanNote;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.restore.plan.RestorePoint;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.rebuild.AssumedLease;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Formats restore plans and results as text.
final class RestoreView {
    static final String DATA_LOSS = "Data loss";
    private static final int LEASES_SHOWN = 10;

    private RestoreView() {}

    static List<String> plan(RestoreService.Plan plan, boolean verbose) {
        var lines = new ArrayList<String>();
        lines.add(field(DATA_LOSS, loss(plan)));
        lines.addAll(planAfterLoss(plan, verbose));
        return lines;
    }

    static String loss(RestoreService.Plan plan) {
        if (plan.point().lineage().imported()) {
            return "all changes made after the snapshot was taken";
        }
        return plan.lost().text();
    }

    static List<String> planAfterLoss(RestoreService.Plan plan, boolean verbose) {
        var point = plan.point();
        RestorePreview preview = plan.preview();
        var lines = new ArrayList<String>();
        lines.add(field("Target", target(point)));
        preview.explanation().forEach(text -> lines.add(field("", text)));
        if (!(point.target() instanceof RestoreTarget.File)) {
            lines.addAll(download(point, preview));
        }

        lines.add(estimate(preview.estimate(), plan.members() > 0));
        preview.contents()
                .map(RestoreView::contents)
                .or(() -> plan.inspectionSkipped().map(InspectionSkipped::text))
                .ifPresent(text -> lines.add(field("Contents", text)));

        lines.add(
                field(
                        "Result",
                        "%s, etcd %s"
                                .formatted(destination(plan), plan.restore().options().version())));
        plan.spec().ifPresent(spec -> lines.add(field("Backups", backups(spec))));
        var label = "Changes";
        for (var difference : preview.differences()) {
            lines.add(field(label, difference.toString()));
            label = "";
        }
        lines.addAll(notes(preview.caveats(), verbose));
        return lines;
    }

    static List<String> notes(List<PlanNote> notes, boolean verbose) {
        return notes.stream()
                .filter(note -> verbose || !note.routine())
                .map(note -> field("Note", note.text()))
                .toList();
    }

    /// Returns the lines that follow the summary of a completed restore.
    static List<String> details(RestoreResult result) {
        var verification = result.verification();
        var lines = new ArrayList<String>();
        result.usersAndRolesLoss().ifPresent(loss -> lines.add(field(DATA_LOSS, loss)));
        if (verification.served().revision() != verification.revision()) {
            lines.add(field("Revision", "bumped to " + verification.served().revision()));
        }
        lines.add(field("Contents", contents(result.contents())));
        verification
                .sample()
                .ifPresent(sample ->
                        lines.add(
                                field(
                                        "Verified",
                                        "HashKV matches the source cluster at revision "
                                                + sample.revision())));
        if (result.cluster().isPresent()) {
            lines.add(
                    verification.equal().isPresent()
                            ? field(
                                    "Verified",
                                    "every member matches the backup (HashKV %s)"
                                            .formatted(verification.served().hashKv()))
                            : "warning: the members match each other, but cannot be compared with"
                                    + " the backup: the cluster was compacted after the restore");
        }
        lines.add(field("Time", result.seconds().text(result.cluster().isPresent())));
        return lines;
    }

    /// Names the keys of the leases whose TTL is unknown. Such a lease may hold a lock that had
    /// long been released.
    ///
    /// @param cluster empty after a restore to a file
    static void warnOfAssumedLeases(
            List<AssumedLease> leases, Optional<String> cluster, Terminal terminal) {
        for (AssumedLease lease : leases.subList(0, Math.min(leases.size(), LEASES_SHOWN))) {
            String keys = String.join(", ", lease.keys());
            if (lease.keyCount() > lease.keys().size()) {
                keys += " and %d more".formatted(lease.keyCount() - lease.keys().size());
            }
            terminal.warning(
                    "lease %s has an unknown TTL, and now lasts 1h; its keys: %s"
                            .formatted(lease.id(), keys));
            Remedy etcdctl = Remedy.shell("etcdctl");
            String when = "in the restored cluster, ";
            if (cluster.isPresent()) {
                etcdctl = Subcommand.ETCDCTL.on(cluster.get()).with("--");
                when = "";
            }
            terminal.next(
                    etcdctl.with("lease", "revoke", lease.id())
                            .comment(when + "if it is a lock; deletes those keys"));
        }
        if (leases.size() > LEASES_SHOWN) {
            terminal.warning(
                    "further leases have an unknown TTL; restore plan --inspect -o json names their"
                            + " keys");
        }
    }

    static String estimate(RestorePreview.Estimate estimate, boolean cluster) {
        return field(
                "Estimate",
                estimate.phases().text(cluster)
                        + (estimate.firstGuess() ? ", not measured yet" : ""));
    }

    static String field(String label, String text) {
        return "%-10s %s".formatted(label, Text.printable(Text.withShortKeys(text)));
    }

    private static List<String> download(RestorePoint point, RestorePreview preview) {
        var base = preview.base();
        var manifest = point.chain().base().manifest();
        var origin =
                point.lineage().imported()
                        ? "imported from " + manifest.source().name()
                        : "taken " + Text.time(manifest.takenAt());
        var lines = new ArrayList<String>();
        lines.add(
                field(
                        "Backup",
                        "%s (revision %d, %s, verified: %s)"
                                .formatted(base.id(), base.revision(), origin, base.level())));
        if (preview.segments().count() > 0) {
            lines.add(
                    field(
                            "Replay",
                            "%s from %s"
                                    .formatted(
                                            RevisionRange.text(
                                                    base.revision() + 1, point.revision()),
                                            Text.count(
                                                    preview.segments().count(),
                                                    "archive segment"))));
        }
        lines.add(
                field(
                        "Download",
                        "%s (%s uncompressed)"
                                .formatted(
                                        Text.size(preview.bytes()),
                                        Text.size(point.chain().rawBytes()))));
        return lines;
    }

    private static String target(RestorePoint point) {
        var resolved =
                "revision "
                        + point.revision()
                        + point.time()
                                .map(time -> ", archived " + Text.time(time.notAfter()))
                                .orElse("");
        return switch (point.target()) {
            case RestoreTarget.Revision(_, var lineage) ->
                    resolved + lineage.map(id -> " (lineage %s)".formatted(id)).orElse("");
            case RestoreTarget.BeforeDelete target ->
                    "%s (before the deletion of %s)".formatted(resolved, target.requested());
            case RestoreTarget target -> "%s (%s)".formatted(resolved, target.requested());
        };
    }

    private static String backups(ClusterSpec spec) {
        return "%s, %s"
                .formatted(
                        spec.backup()
                                .store()
                                .map(store -> store + "/" + spec.name())
                                .orElse("in the state directory"),
                        spec.backup().recipients().isEmpty() ? "not encrypted" : "encrypted");
    }

    private static String destination(RestoreService.Plan plan) {
        return switch (plan.request().destination()) {
            case RestoreRequest.Undecided _ -> "new cluster or snapshot file";
            case RestoreRequest.InPlace cluster ->
                    "cluster %s in place, with the same CAs".formatted(cluster.name());
            case RestoreRequest.ToFile(var file) -> "snapshot file " + file;
            case RestoreRequest.NewCluster cluster ->
                    "new cluster %s with %s and a new cluster ID"
                            .formatted(cluster.name(), Text.count(plan.members(), "member"));
        };
    }

    private static String contents(RestoreContents contents) {
        var text =
                Text.count(contents.keys(), "key") + ", " + Text.count(contents.leases(), "lease");
        if (contents.leasesRecreated() > 0) {
            text +=
                    " (%d re-created, %d with the default TTL)"
                            .formatted(contents.leasesRecreated(), contents.leasesWithDefaultTtl());
        }
        if (contents.alarmsDropped() > 0) {
            text += ", %s dropped".formatted(Text.count(contents.alarmsDropped(), "alarm"));
        }
        if (!contents.encryptionKeys().isEmpty()) {
            text +=
                    "; required Kubernetes encryption keys: "
                            + contents.encryptionKeys().stream()
                                    .map(KubernetesEncryptionKey::toString)
                                    .collect(Collectors.joining(", "));
        }
        return text;
    }
}
