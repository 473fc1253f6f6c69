package dev.quorate.cli.demo;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.ShellText;
import dev.quorate.Text;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Environment;
import dev.quorate.cli.option.EtcdVersionOption;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.option.YesOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.daemon.ListenAddress;
import dev.quorate.manager.claim.SettingsConfirmation;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.host.HostFacts.MemberProcess;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.install.EtcdReleases;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecDiff;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.StoreAddress;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.stream.Collectors;

/// Takes a temporary cluster through three failures, and checks that no acknowledged write is lost.
@Command(
        name = "demo",
        description = {
            "Run a demo of automatic repair and point-in-time restore",
            "Creates a three-member etcd cluster in a temporary directory and writes to it"
                + " continuously. Then kills the leader and deletes its data, runs a bad script and"
                + " reverts it, loses the whole cluster, and restores it to the latest point. Takes"
                + " about a minute and removes everything afterward. Your own clusters are not"
                + " affected. In S3 or Azure, the backups are encrypted with a temporary key."
        },
        footer = {
            "  quorate demo",
            "  quorate demo --ui",
            "  quorate demo --store s3://etcd-backups/demo"
        })
public final class DemoCommand extends BaseCommand {
    private static final int WRITES_BEFORE_BACKUP = 300;
    private static final int CUSTOMERS = 600;
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    @Option(
            names = "--keep",
            description = "Keep the temporary directory and leave the restored cluster running.")
    private boolean keep;

    @Option(
            names = "--ui",
            description =
                    "Show the dashboard instead: leave a cluster with a repair, a mass deletion and"
                        + " a drill in its history running until Ctrl-C, and print a login link.")
    private boolean ui;

    @Option(
            names = "--etcd-version",
            paramLabel = "VERSION",
            description =
                    "etcd version to run (default: an installed release, or else the latest 3.6"
                            + " release).")
    private @Nullable String version;

    @Mixin private StoreOptions store;
    @Mixin YesOption yes;

    private final BiFunction<Environment, String[], CommandLine> commandLines;

    /// Creates the command.
    ///
    /// @param commandLines builds the command line that runs the given arguments
    public DemoCommand(BiFunction<Environment, String[], CommandLine> commandLines) {
        this.commandLines = commandLines;
    }

    /// Returns false, because the demo writes to its store and then clears it.
    @Override
    protected boolean takesKit() {
        return false;
    }

    @Override
    public Integer call() throws IOException, InterruptedException, EtcdException {
        var address = store.addressForWriting(spec.commandLine());
        var userStore = address.map(DemoStore::new);
        if (userStore.isPresent()) {
            userStore.get().requireFree("demo");
        }
        var etcd = chooseVersion();
        try (var shell =
                new DemoShell(
                        commandLines, environment().variables(), terminal(), keep, userStore)) {
            services().ports().installer().binaries(etcd, terminal());
            shell.heading("1. Create a cluster");
            shell.run(
                    "cluster create demo --local 3"
                            + (etcd.equals(EtcdVersion.DEFAULT) ? "" : " --etcd-version " + etcd));
            shell.result("3 members are running etcd %s with TLS".formatted(etcd));
            Map<String, Long> acknowledged;
            try (var cluster = shell.services().clusters().openManaged("demo")) {
                if (address.isPresent()) {
                    // The cluster has no backups yet that would stay behind.
                    cluster.write(
                            withStore(shell, cluster.spec(), address.get()),
                            new SettingsConfirmation(SpecDiff.STORE_FIELDS));
                }
                if (ui) {
                    showDashboard(shell, cluster);
                    return ExitCode.DONE;
                }
                acknowledged = runWithDaemon(shell, cluster);
                killAndWipe(shell, cluster, cluster.spec().hosts());
            }
            restore(shell, acknowledged);
        }
        return ExitCode.DONE;
    }

    /// Encrypts the backups in a remote store. Their key is deleted with them when the demo ends.
    private static ManagedSpec withStore(DemoShell shell, ManagedSpec spec, StoreAddress store)
            throws IOException {
        if (!store.isRemote()) {
            return spec.withStore(store);
        }
        String identity = AgeIdentities.generate();
        shell.services().daemonIdentities().save(spec.name(), identity + "\n");
        return spec.withStore(store)
                .withRecipients(AgeIdentities.of(List.of(identity)).recipients().texts());
    }

    /// Returns the given etcd version, or else an installed one, because a machine that cannot
    /// download etcd compiles it for minutes.
    private EtcdVersion chooseVersion() throws IOException, InterruptedException {
        if (version != null) {
            return EtcdVersionOption.parse(version, spec.commandLine());
        }
        return EtcdReleases.on(services().machine())
                .findAny()
                .map(EtcdBinaries::version)
                .orElse(EtcdVersion.DEFAULT);
    }

    /// Runs the part of the demo that has a daemon and a client, and returns the acknowledged
    /// writes.
    private static Map<String, Long> runWithDaemon(DemoShell shell, ManagedCluster cluster)
            throws IOException, InterruptedException, EtcdException {
        shell.heading(
                "2. Start a client that writes continuously, take a snapshot, and start the"
                        + " daemon");
        try (var writer = new DemoWriter(client(cluster, DemoWriter.TIMEOUT))) {
            DemoShell.await(
                    "the first writes", () -> writer.acknowledged().size() >= WRITES_BEFORE_BACKUP);
            var backup = shell.json("backup now -c demo");
            shell.result(
                    "Snapshot of revision %d stored and verified"
                            .formatted(backup.get("revision").asLong()));
            try (var _ = DemoDaemon.start(shell, new ListenAddress.Off())) {
                DemoShell.await("the daemon", () -> cluster.state().reconcileStatus().isPresent());
                awaitArchived(cluster, backup.get("revision").asLong());
                shell.result("The daemon is monitoring the cluster and archiving every change");
                loseMember(shell, cluster);
                shell.print(
                        "  The longest pause between two writes was "
                                + Text.duration(writer.longestGap()));
                shell.show("member list -c demo");
                revertBadScript(shell, cluster);
                shell.heading("5. Lose the whole cluster");
                writer.close();
                var acknowledged = writer.acknowledged();
                shell.startTimer();
                awaitArchived(cluster, Collections.max(acknowledged.values()));
                shell.result(
                        "The client stopped after %d acknowledged writes, and the archive caught up"
                                .formatted(acknowledged.size()));
                return acknowledged;
            }
        }
    }

    /// Gives the cluster a history, and keeps it busy until the user interrupts the demo.
    private static void showDashboard(DemoShell shell, ManagedCluster cluster)
            throws IOException, InterruptedException, EtcdException {
        shell.heading("2. Start the daemon and clients that write continuously");
        try (var _ = DemoDaemon.start(shell, ListenAddress.parse("127.0.0.1:0"));
                var client = client(cluster, TIMEOUT)) {
            awaitArchived(cluster, 1);
            try (var _ = new DemoLoad(client(cluster, DemoWriter.TIMEOUT))) {
                for (int i = 0; i < CUSTOMERS; i++) {
                    client.put("/customers/eu/" + i, DemoLoad.value(900));
                }
                shell.run("backup now -c demo");
                shell.result("Snapshot stored and verified");
                loseMember(shell, cluster);
                shell.heading("4. Test a restore");
                shell.run("dr drill -c demo");
                shell.result("The drill passed");
                shell.heading("5. Delete keys by mistake");
                shell.command("etcdctl del --prefix /customers/eu/");
                awaitArchived(cluster, client.deletePrefix("/customers/eu/"));
                shell.result(
                        "%d keys are gone. To restore them, click the spike on the Recovery page"
                                .formatted(CUSTOMERS));
                shell.heading("6. Open the dashboard");
                shell.print("  " + shell.json("ui").get("url").asString());
                shell.print("");
                shell.print(
                        "The link works once. To get another, or to run the commands that the"
                                + " dashboard shows, first run:");
                shell.print(
                        "  export QUORATE_HOME="
                                + ShellText.quoted(
                                        shell.services().clusters().stateRoot().toString()));
                shell.print("Press Ctrl-C to end the demo.");
                shell.awaitInterrupt();
            }
        }
    }

    private static void loseMember(DemoShell shell, ManagedCluster cluster)
            throws IOException, InterruptedException {
        shell.heading("3. Lose the leader and its data");
        var leader = cluster.observe(TIMEOUT).leader().orElseThrow();
        killAndWipe(shell, cluster, List.of(leader.host().orElseThrow().spec()));
        DemoShell.await(
                "the replacement",
                () -> {
                    var view = cluster.observe(DemoWriter.TIMEOUT);
                    return view.member(leader.member().id()).isEmpty()
                            && view.learners().isEmpty()
                            && view.voters().size() == cluster.spec().members()
                            && view.voters().stream().allMatch(MemberView::healthy);
                });
        shell.result(
                "The daemon replaced %s automatically, after a grace period of %s"
                        .formatted(
                                leader.member().name(),
                                Text.duration(cluster.spec().replacement().dataLost())));
    }

    private static void revertBadScript(DemoShell shell, ManagedCluster cluster)
            throws IOException, InterruptedException, EtcdException {
        shell.heading("4. Run a bad script, and revert only its changes");
        try (var client = client(cluster, TIMEOUT)) {
            var accident = new DemoAccident(shell, client);
            String revisions = accident.runBadScript();
            awaitArchived(cluster, client.put("demo/marker", new byte[0]));
            accident.revert(revisions);
        }
    }

    private static void restore(DemoShell shell, Map<String, Long> acknowledged)
            throws IOException, InterruptedException, EtcdException {
        shell.heading("6. Restore the latest point from the backup store");
        shell.run("restore run -c demo --latest --as demo-restored --local 3 --yes");
        shell.result("Restored from the snapshot and the archive, and verified");
        shell.show("member list -c demo-restored");
        try (var cluster = shell.services().clusters().openManaged("demo-restored");
                var client = client(cluster, TIMEOUT)) {
            requireKeys(client, DemoWriter.PREFIX, acknowledged.keySet());
        }
        shell.print("");
        shell.print(
                "All %d acknowledged writes are in the restored cluster."
                        .formatted(acknowledged.size()));
    }

    /// Reads all keys with the prefix in one request, and fails unless `keys` have their values.
    private static void requireKeys(KeyValueClient client, String prefix, Collection<String> keys)
            throws EtcdException, InterruptedException {
        var values = new HashMap<String, byte[]>();
        for (KeyValueClient.Entry entry : client.list(prefix, Integer.MAX_VALUE)) {
            values.put(new String(entry.key(), StandardCharsets.UTF_8), entry.value());
        }
        for (var key : keys) {
            if (!Arrays.equals(values.get(key), DemoWriter.value(key))) {
                throw ErrorCode.VERIFICATION_FAILED.error(
                        "key %s is missing or has the wrong value after the restore".formatted(key),
                        "Only the demo's own clusters were changed.",
                        Remedy.check("report this as a bug, with the output above"));
            }
        }
    }

    private static void awaitArchived(ManagedCluster cluster, long revision)
            throws IOException, InterruptedException {
        DemoShell.await(
                "revision %d to be archived".formatted(revision),
                () ->
                        ArchiverHeartbeat.read(cluster.state())
                                .filter(archiver -> archiver.archivedRevision() >= revision)
                                .isPresent());
    }

    private static void killAndWipe(DemoShell shell, ManagedCluster cluster, List<HostSpec> hosts)
            throws IOException, InterruptedException {
        var processes = new ArrayList<ProcessHandle>();
        for (var host : hosts) {
            if (cluster.hosts().inspect(host).process() instanceof MemberProcess.Running running) {
                ProcessHandle.of(running.pid()).ifPresent(processes::add);
            }
        }
        shell.command(
                "kill -9 "
                        + processes.stream()
                                .map(process -> Long.toString(process.pid()))
                                .collect(Collectors.joining(" ")));
        processes.forEach(ProcessHandle::destroyForcibly);
        DemoShell.await("etcd to exit", () -> processes.stream().noneMatch(ProcessHandle::isAlive));
        for (var host : hosts) {
            shell.delete(host.localDataDir().resolve("member"));
        }
    }

    private static KeyValueClient client(ManagedCluster cluster, Duration timeout)
            throws IOException, EtcdException {
        return KeyValueClient.of(
                cluster.spec().hosts().stream().map(Observer::endpoint).toList(),
                ManagedCluster.tls(cluster.pki()),
                timeout);
    }
}
