package dev.quorate.app.doctor;

import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.backup.ControlPlaneBackup;
import dev.quorate.app.host.CheckResult;
import dev.quorate.app.host.CheckStatus;
import dev.quorate.app.host.Thresholds;
import dev.quorate.app.jobs.DaemonIdentities;
import dev.quorate.app.kit.KitRecord;
import dev.quorate.app.kit.RecoveryKits;
import dev.quorate.app.notify.Alerting;
import dev.quorate.app.notify.DaemonConfig;
import dev.quorate.app.status.model.DaemonRecipients;
import dev.quorate.backup.log.LatestDrill;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.backup.schedule.Schedule;
import dev.quorate.backup.schedule.ScheduleRecords;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.backup.store.fs.DirectoryCalls;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.spec.value.StoreAddressParser;
import dev.quorate.manager.state.ClusterRecord;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Lists what a cluster still lacks for production, in the order in which to add it.
///
/// An item is OK or a note, because an operator may have a reason to omit it. The steps of a note
/// remove that note. Items that do not apply to the cluster are left out.
final class ProductionChecklist {
    private final Cluster cluster;
    private final ClusterSpec spec;
    private final String name;
    private final DaemonIdentities identities;
    private final StoreOpener stores;

    ProductionChecklist(Cluster cluster, DaemonIdentities identities, StoreOpener stores)
            throws IOException {
        this.stores = stores;
        this.cluster = cluster;
        this.spec = cluster.spec();
        this.name = cluster.name();
        this.identities = identities;
    }

    /// Returns no items unless the cluster is active and this machine takes its backups.
    List<CheckResult> run() throws IOException {
        if (cluster.record().state() != ClusterRecord.State.ACTIVE
                || new SettingsGate(cluster.state()).onlyRestores()) {
            return List.of();
        }

        var items = new ArrayList<CheckResult>();
        items.add(store());
        bucket().ifPresent(items::add);
        // A pod has no state to recover: its spec and its key are in Kubernetes.
        items.add(ClusterRegistry.hasGivenKey(cluster) ? encryption() : recoveryKit());
        controlPlaneFiles().ifPresent(items::add);
        Alerting alerting = Alerting.ofStatus(cluster.managerState());
        // An RPO would be missed until the daemon runs.
        items.addAll(
                List.of(
                        daemon(),
                        notifications(alerting),
                        heartbeat(alerting),
                        objectives(),
                        firstDrill(),
                        scheduledDrills()));
        spareHost().ifPresent(items::add);
        return items;
    }

    private CheckResult store() throws IOException {
        var item = new Item("backup store", "survives this machine");
        StoreAddress primary = cluster.backupStore();
        if (survivesThisMachine(primary)) {
            return item.ok(primary.toString());
        }
        Optional<StoreAddress> secondary = spec.backup().secondary();
        if (secondary.isPresent() && survivesThisMachine(secondary.get())) {
            return item.ok("copied to " + secondary.get());
        }
        return item.note(primary + " may be lost with this machine", moveToRemoteStore());
    }

    /// A remote store needs a choice of encryption in the same change.
    private Remedy moveToRemoteStore() throws IOException {
        String edit = "set spec.backup.store: " + StoreAddressParser.remoteForms();
        if (spec.backup().encryptionDisabled() || !spec.backup().recipients().isEmpty()) {
            return changeSpec(edit);
        }
        if (ClusterRegistry.hasGivenKey(cluster)) {
            return changeSpec(edit + ", and spec.backup.encryption.recipients: [AGE_KEY]");
        }
        return changeSpec(edit).with("--recovery-kit", name + ".kit");
    }

    private static boolean survivesThisMachine(StoreAddress address) {
        if (address.isRemote()) {
            return true;
        }
        Path root = address.directory().orElseThrow();
        try {
            return Thresholds.overNetwork(
                    DirectoryCalls.in(root).get(() -> Files.getFileStore(root).type()));
        } catch (IOException | OperatorException _) {
            return false;
        }
    }

    private Optional<CheckResult> bucket() throws IOException {
        StoreAddress address = cluster.backupStore();
        if (address.inBucket().isEmpty()) {
            address = spec.backup().secondary().orElse(address);
        }
        if (address.inBucket().isEmpty()) {
            return Optional.empty();
        }
        CheckResult found = StoreCheck.check(stores, address, address.inBucket().get());
        var item = new Item(Stores.provider(address).lockName(), found.limit());
        return Optional.of(
                found.verdict() == CheckStatus.OK
                        ? item.ok(found.value())
                        : item.note(found.value(), found.remedy()));
    }

    private CheckResult recoveryKit() throws IOException {
        var item = new Item("recovery kit", "encryption and escrow");
        Optional<KitRecord> kit = KitRecord.read(cluster.state());
        if (kit.isPresent()) {
            Optional<String> outdated = kit.get().whyOutdated(cluster);
            if (outdated.isPresent()) {
                return item.note("outdated: " + outdated.get(), kit.get().remedy(cluster.state()));
            }
            return item.ok("current");
        }

        var lacks = new ArrayList<String>();
        if (cluster.recipients().isEmpty()) {
            lacks.add("the backups are not encrypted");
        }
        if (spec.backup().escrow().isEmpty()) {
            lacks.add("there is no escrow");
        }
        if (lacks.isEmpty()) {
            return item.ok("separate keys");
        }
        return item.note(String.join(", and ", lacks), RecoveryKits.issue(spec));
    }

    private CheckResult encryption() throws IOException {
        var item = new Item("encryption", "a recipient");
        if (cluster.recipients().isEmpty()) {
            return item.note(
                    "the backups are not encrypted",
                    changeSpec("set spec.backup.encryption.recipients: [AGE_KEY]"));
        }
        return item.ok(Text.count(cluster.recipients().size(), "recipient"));
    }

    private Optional<CheckResult> controlPlaneFiles() throws IOException {
        var item = new Item("control plane files", "saved");
        Remedy save = Subcommand.BACKUP_NOW.on(name).comment("saves the files");
        if (ControlPlaneBackup.unprotected(spec).isPresent()) {
            String cause =
                    spec.accessibleHosts().isEmpty()
                            ? "the spec lists no hosts"
                            : "there is no escrow";
            return Optional.of(
                    item.note(
                            "not saved, because " + cause,
                            ControlPlaneBackup.enable(spec).then(save)));
        }
        if (!ControlPlaneBackup.enabled(spec)) {
            return Optional.empty();
        }

        Optional<ControlPlaneBackup.LastCheck> last =
                ControlPlaneBackup.LastCheck.file(cluster.state()).readIfValid();
        if (last.isEmpty()) {
            return Optional.of(item.note("not saved yet", save));
        }
        if (!last.get().problems().isEmpty()) {
            return Optional.of(
                    item.note(
                            String.join("; ", last.get().problems()),
                            Remedy.check("remove the cause").then(save)));
        }
        return Optional.of(item.ok("current at " + Text.time(last.get().at())));
    }

    private CheckResult daemon() throws IOException {
        var item = new Item("daemon", "running");
        if (cluster.daemon().isEmpty()) {
            return item.note("not running, so no backup is scheduled", Remedy.startDaemon());
        }
        return item.ok("running");
    }

    private CheckResult notifications(Alerting alerting) {
        var item = new Item("notifications", "a channel, or Prometheus");
        List<String> channels =
                alerting.destinations().map(Alerting.Destinations::channels).orElse(List.of());
        if (!channels.isEmpty()) {
            return item.ok(String.join(", ", channels));
        }
        return missing(
                item,
                alerting,
                "no channel; ignore this if Prometheus alerts you",
                setInDaemonConfig("notifications: [{webhook: {url: URL}}]")
                        .then(Subcommand.DAEMON_NOTIFY_TEST.run()));
    }

    private CheckResult heartbeat(Alerting alerting) {
        var item = new Item("heartbeat", "a URL, or Prometheus");
        Optional<String> url = alerting.destinations().flatMap(Alerting.Destinations::heartbeat);
        if (url.isPresent()) {
            return item.ok(url.get());
        }
        return missing(
                item,
                alerting,
                "none, so nothing reports the loss of this machine; ignore this if Prometheus does",
                Remedy.check(
                                "create a check at a dead man's switch, such as Healthchecks, and"
                                        + " copy its URL")
                        .then(setInDaemonConfig("heartbeat: {url: URL}")));
    }

    /// Returns the note for a setting that the daemon lacks. A problem of `daemon.yaml` comes
    /// first.
    private static CheckResult missing(Item item, Alerting alerting, String value, Remedy add) {
        if (alerting.remedy().isPresent() || alerting.destinations().isEmpty()) {
            return item.note(
                    String.join("; ", alerting.warnings()),
                    alerting.remedy().orElse(Subcommand.DAEMON_STATUS.run()));
        }
        return item.note(value, add.then(Remedy.restartDaemon("to apply " + DaemonConfig.FILE)));
    }

    private Remedy setInDaemonConfig(String setting) {
        Path file = cluster.managerState().root().resolve(DaemonConfig.FILE);
        return Remedy.check("in %s, set %s".formatted(file, setting));
    }

    private CheckResult objectives() throws IOException {
        var item = new Item("objectives", "an RPO and an RTO");
        Optional<Duration> rpo = spec.objectives().rpo();
        Optional<Duration> rto = spec.objectives().rto();
        if (rpo.isPresent() && rto.isPresent()) {
            return item.ok("RPO %s, RTO %s".formatted(Text.age(rpo.get()), Text.age(rto.get())));
        }
        if (rpo.isPresent()) {
            return item.note("no RTO", changeSpec("set spec.objectives.rto: 15m"));
        }
        if (rto.isPresent()) {
            return item.note("no RPO", changeSpec("set spec.objectives.rpo: " + attainableRpo()));
        }
        return item.note(
                "none",
                changeSpec("set spec.objectives: {rpo: %s, rto: 15m}".formatted(attainableRpo())));
    }

    /// Returns 1m if the archive can meet that, and otherwise a placeholder.
    private String attainableRpo() {
        boolean frequent =
                spec.backup()
                        .archive()
                        .filter(archive -> archive.flushEvery().toSeconds() <= 30)
                        .isPresent();
        return frequent ? "1m" : "DURATION";
    }

    private CheckResult firstDrill() throws IOException {
        var item = new Item("first drill", "passed");
        Optional<Instant> passed =
                RepositorySummary.lastDrill(cluster.state()).flatMap(LatestDrill::passedAt);
        if (passed.isPresent()) {
            return item.ok("passed at " + Text.time(passed.get()));
        }
        Remedy backup =
                LatestBackup.in(cluster.state(), cluster.backupStore()).isEmpty()
                        ? Subcommand.BACKUP_NOW.on(name)
                        : Remedy.NONE;
        return item.note(
                "no drill has passed; drills on other machines are not recorded",
                backup.then(Subcommand.DR_DRILL.on(name)));
    }

    private CheckResult scheduledDrills() throws IOException {
        var item = new Item("scheduled drills", "scheduled, can run");
        Optional<Schedule> schedule =
                new ScheduleRecords(cluster.state()).schedule(JobType.DRILL, spec);
        Remedy identity = missingIdentity();
        if (schedule.isEmpty()) {
            return item.note(
                    "none", identity.then(changeSpec("set spec.drills: {cron: \"0 2 * * 0\"}")));
        }
        if (schedule.get().pauseState().pause().isPresent()) {
            return item.note(
                    "paused",
                    identity.then(Subcommand.BACKUP_SCHEDULE_RESUME.on(name).with("drill")));
        }
        if (!identity.isEmpty()) {
            return item.note(DaemonRecipients.NO_IDENTITY, identity);
        }
        return item.ok("scheduled");
    }

    /// Returns the steps that let the daemon read the backups, if it cannot.
    private Remedy missingIdentity() throws IOException {
        DaemonRecipients daemon;
        try {
            daemon = identities.recipientsFor(cluster.state());
        } catch (OperatorException unreadable) {
            return unreadable.remedy();
        }
        if (daemon.canRead(cluster.recipients())) {
            return Remedy.NONE;
        }
        return daemon.remedy(name, cluster.state().hasRecoveryKit())
                .without(step -> step.runs(Subcommand.BACKUP_SCHEDULE_PAUSE));
    }

    /// A single member cannot be replaced, and a local one needs no spare.
    private Optional<CheckResult> spareHost() throws IOException {
        int members = spec.desiredMembers().orElse(0);
        if (!spec.onServers() || members < 3) {
            return Optional.empty();
        }

        var item = new Item("spare host", "at least 1");
        long spares = spec.hosts().stream().filter(host -> !host.draining()).count() - members;
        if (spares > 0) {
            return Optional.of(item.ok(Text.count(spares, "spare")));
        }
        return Optional.of(
                item.note(
                        "none, so a lost server cannot be replaced",
                        Remedy.editSpec(name, "add to spec.hosts: {name: NAME, address: ADDRESS}")
                                .then(Subcommand.HOST_TRUST.with("-f", Remedy.editedSpec(name)))
                                .then(
                                        Subcommand.CLUSTER_APPLY
                                                .on(name)
                                                .with("-f", Remedy.editedSpec(name)))));
    }

    /// @param edit such as `set spec.members: 5`
    private Remedy changeSpec(String edit) throws IOException {
        if (ClusterRegistry.hasGivenKey(cluster)) {
            // The daemon stores its file again at every start.
            return Remedy.check("in the daemon's --spec file or the chart's values, " + edit)
                    .then(Remedy.restartDaemon("to apply the spec"));
        }
        return Remedy.changeSpec(name, edit);
    }

    private record Item(String check, String expected) {
        CheckResult ok(String value) {
            return CheckResult.ok(check, value, expected);
        }

        CheckResult note(String value, Remedy remedy) {
            return new CheckResult(check, CheckStatus.NOTE, value, expected, remedy);
        }
    }
}
