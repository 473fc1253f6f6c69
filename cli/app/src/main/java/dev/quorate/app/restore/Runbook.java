package dev.quorate.app.restore;

import dev.quorate.Text;
import dev.quorate.backup.inspect.ShellText;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ExternalSpec;
import dev.quorate.manager.spec.ExternalSpec.Installation;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.StoreAddress;

import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/// Renders the disaster recovery runbook of one cluster in Markdown. Every command can be run as
/// printed.
final class Runbook {
    private final RunbookFacts facts;
    private final RunbookCommands commands;
    private final String name;
    private final List<String> lines = new ArrayList<>();

    private Runbook(RunbookFacts facts) {
        this.facts = facts;
        this.commands = new RunbookCommands(facts);
        this.name = facts.spec().name();
    }

    static List<String> lines(RunbookFacts facts) {
        var runbook = new Runbook(facts);
        runbook.head();
        var external = facts.spec().external();
        if (external.isPresent()) {
            runbook.external(external.get());
        } else {
            runbook.everythingLost();
            runbook.memberLost();
            runbook.quorumLost();
            runbook.dataDeleted();
            runbook.managerLost();
        }
        runbook.drills();
        return List.copyOf(runbook.lines);
    }

    private void head() {
        var spec = facts.spec();
        text(
                "# Disaster recovery runbook: " + name,
                "",
                "Generated %s by Quorate %s. Regenerate it after every change with `%s`, and store a copy on another machine."
                        .formatted(
                                Text.time(facts.at()),
                                facts.toolVersion(),
                                commands.withStore("dr runbook")),
                "",
                "| | |",
                "|---|---|",
                switch (spec) {
                    case AdoptedSpec(_, var external, _) ->
                            "| etcd | external (%s), %s |"
                                    .formatted(
                                            external.installation().label(),
                                            external.endpoints().stream()
                                                    .map(URI::toString)
                                                    .collect(Collectors.joining(", ")));
                    case ManagedSpec own ->
                            "| etcd | %s, %s, quorum %d |"
                                    .formatted(
                                            own.version(),
                                            Text.count(own.members(), "voter"),
                                            own.members() / 2 + 1);
                },
                facts.sharedState()
                        .map("| Shared state | `%s` |"::formatted)
                        .orElse("| State directory | `%s` |".formatted(facts.stateRoot())),
                "| Backup store | `%s`, folder `%s` |".formatted(store(), name),
                "| Signing key | `%s` |".formatted(facts.fingerprint()),
                "| Latest backup | %s |".formatted(newest()),
                "| Recovery window | %s |".formatted(window()),
                "| Last drill | %s |".formatted(drill()));
        spec.backup()
                .secondary()
                .ifPresent(copy ->
                        text(
                                "| Secondary store | If the backup store is lost, use `%s` in the commands below. |"
                                        .formatted(ShellText.arguments(copy.arguments()).strip())));
        if (facts.encrypted()) {
            text(
                    "| Encrypted for | %s. Replace `%s` below with the identity file of a recipient. |"
                            .formatted(
                                    String.join(", ", spec.backup().recipients()),
                                    RunbookCommands.IDENTITY));
        }
        if (!spec.backup().escrow().isEmpty()) {
            text("| Escrow recipients | %s |".formatted(String.join(", ", spec.backup().escrow())));
        }
        if (spec.external().isEmpty()) {
            text(
                    "",
                    "| Host | Address | Client port | Peer port | Data directory |",
                    "|---|---|---|---|---|");
            spec.hosts().forEach(this::host);
        } else {
            text("", "| Member | ID | Peer URLs | Version |", "|---|---|---|---|");
            facts.known()
                    .members()
                    .forEach(member ->
                            text(
                                    "| %s | %s | %s | %s |"
                                            .formatted(
                                                    cell(member.name()),
                                                    member.id(),
                                                    cell(String.join(", ", member.peerUrls())),
                                                    cell(member.version().orElse("unknown")))));
        }
        text("", "In any incident, start with:", "");
        shell(commands.cluster("cluster status"), commands.withStore("backup list"));
    }

    private void host(HostSpec host) {
        text(
                "| %s | %s | %d | %d | `%s` |"
                        .formatted(
                                host.name(),
                                host.address(),
                                host.clientPort(),
                                host.peerPort(),
                                host.dataDir()));
    }

    private String newest() {
        if (facts.backups().problem().isPresent()) {
            return "unknown: " + cell(facts.backups().problem().get());
        }
        return facts.backups()
                .newest()
                .map(backup ->
                        "`%s`, revision %d, verified: %s, %s old at generation time"
                                .formatted(
                                        backup.id(),
                                        backup.manifest().revision(),
                                        backup.level().text(),
                                        Text.age(
                                                Duration.between(
                                                        backup.manifest().takenAt(), facts.at()))))
                .orElse("**none**; run `%s`".formatted(commands.withStore("backup now")));
    }

    private String window() {
        return facts.backups()
                .window()
                .map(range ->
                        "revisions %d to %d, until %s"
                                .formatted(range.first(), range.last(), Text.time(range.until())))
                .orElse("unknown");
    }

    private String drill() {
        return facts.backups()
                .lastDrill()
                .map(last ->
                        "%s, %s, took %s"
                                .formatted(
                                        Text.time(last.at()),
                                        last.passed() ? "passed" : "**failed**",
                                        PhaseTimes.of(last.phases()).text(true)))
                .orElse("**none**; the recovery time has not been measured");
    }

    private static String cell(String text) {
        return Text.printable(text).replace("|", "\\|");
    }

    private void external(ExternalSpec external) {
        var owner =
                new OwnerProcedure(
                        external.installation(),
                        facts.known().members(),
                        Long.toString(facts.at().getEpochSecond()));
        text(
                "",
                "## A member is down",
                "",
                "Quorate does not change this cluster. It follows membership changes and continues"
                        + " its backups while the cluster has quorum.");
        step(owner.repair());
        dataDeleted();
        text(
                "",
                "To roll back the whole cluster in place, follow the next section with"
                        + " `--to-revision` and that revision instead of `--latest`.");
        text(
                "",
                "## Quorum or all data is lost",
                "",
                "If a majority of the members still have their data, start them instead: that loses"
                        + " nothing. Otherwise, restore all members from one snapshot file. Run the"
                        + " commands as root.",
                "",
                "You need Quorate %s or later, and %s. The commands also work on a machine that has never adopted this cluster. Quorate does not back up %s; keep a copy elsewhere."
                        .formatted(
                                facts.toolVersion(),
                                String.join(", ", needed()),
                                owner.alsoNeeded()));
        step(
                new OwnerProcedure.Step(
                        "Check the restore point. If etcd has restarted with an empty data"
                                + " directory, the latest point is that empty cluster, and the plan"
                                + " names the `--to-revision` to use instead of `--latest`:",
                        commands.toFile("plan")));
        if (owner.installation() == Installation.KUBEADM) {
            step(
                    new OwnerProcedure.Step(
                            "If the spec lists the control plane nodes under `hosts` and all of"
                                + " them are reachable, this one command on the manager restores"
                                + " the cluster. Otherwise, follow the remaining steps:",
                            commands.inPlace()));
        }
        step(
                new OwnerProcedure.Step(
                        "Write the snapshot file, and copy it to the same path on every etcd node."
                            + " Its revision is already raised, so clients discard their caches:",
                        commands.toFile("run")));
        owner.restore().forEach(this::step);
        step(
                new OwnerProcedure.Step(
                        "Quorate detects the restore and continues in a new lineage. Once etcd is"
                            + " up, check the cluster. Then delete the snapshot file on every node,"
                            + " because it contains all secrets. So do the old data directories"
                            + " (`*.before-*`); delete them when you no longer need them:",
                        commands.cluster("cluster status"),
                        "rm " + OwnerProcedure.SNAPSHOT));
        localStoreWarning();
        text("", "## The manager is lost", "");
        recoverState(
                "The cluster is not affected, but it is no longer backed up. Existing backups can be restored as shown above. New backups in the same folder need the signing key from `%s`. If you have a copy of that directory, put it at the same path, then check:"
                        .formatted(facts.stateRoot()));
        text(
                "",
                "If the state directory cannot be recovered, adopt the cluster again with another"
                        + " name or another `--store` prefix.");
    }

    private void step(OwnerProcedure.Step step) {
        text("", step.text(), "");
        shell(step.commands());
    }

    private void memberLost() {

        text(
                "",
                "## A member is down",
                "",
                "The cluster accepts writes as long as it has quorum, but another failure may stop it. The members are %s. Replace `MEMBER` below with the failed member. If its data is intact, start it:"
                        .formatted(String.join(", ", facts.members())),
                "");
        shell(commands.cluster("member list"), commands.cluster("member start MEMBER"));
        text("", "If its data is lost or it does not start, replace it:", "");
        shell(commands.cluster("member replace MEMBER"));
        text("", "No data is lost: the new member copies everything from the others.");
    }

    private void quorumLost() {
        text(
                "",
                "## Quorum is lost",
                "",
                "The cluster cannot accept writes. If a majority of the members still have their"
                        + " data, starting them loses nothing. Try that first:",
                "");
        shell(commands.cluster("member start"));
        text(
                "",
                "Otherwise, rebuild the cluster in place, so that clients keep their endpoints and"
                    + " certificates. This command compares the surviving members with the backups,"
                    + " and shows the revision that each would recover before it asks for"
                    + " confirmation:",
                "");
        shell(commands.withIdentity("dr recover-quorum"));
        text(
                "",
                "If no host is usable, restore the latest point into a new cluster. The plan shows"
                        + " the restore point, the data loss and the expected duration.",
                "");
        if (commands.onServers()) {
            successorSpec();
        }
        int members = commands.members();
        shell(commands.restore("plan", "--latest", commands.successor(), members));
        text("", "If the plan is acceptable, run the restore:", "");
        shell(
                commands.restore("run", "--latest", commands.successor(), members),
                "quorate cluster status -c " + commands.successor());
        text("", "Give the clients the new endpoints and certificates:", "");
        shell("quorate cluster env -c " + commands.successor());
        text(
                "",
                "Destroy the old cluster only when it is no longer needed. The command asks for"
                        + " confirmation, and quarantines the data instead of deleting it:",
                "");
        shell("quorate cluster destroy " + name);
    }

    private void successorSpec() {
        text(
                "First write the spec of the new cluster. It uses the same servers with other ports"
                        + " and data directories. Replace any lost server in the file, and open the"
                        + " ports in the firewall:",
                "");
        shell(commands.writeSuccessorSpec());
        text("", "Check the servers, then plan the restore:", "");
        shell("quorate host check -f " + commands.successorFile());
    }

    /// Explains what a restore on another machine needs to reach the servers.
    private void serverAccess() {
        if (commands.onServers()) {
            text(
                    "",
                    "These commands need `%1$s` from \"Quorum is lost\", and the SSH key that it names. On a new machine, record the host keys first with `quorate host trust -f %1$s`."
                            .formatted(commands.successorFile()));
        }
    }

    private void dataDeleted() {

        text(
                "",
                "## Data was deleted or overwritten",
                "",
                "Find the change. The output shows the last revision before it:",
                "");
        shell(
                commands.withIdentity("backup find --deleted '' --since now-1d"),
                commands.withIdentity("backup log --prefix '' --since now-15m"));
        text(
                "",
                "To restore only the affected keys into the running cluster, replace `REVISION`"
                    + " with that revision and `PREFIX` with the key prefix. The command shows its"
                    + " plan and asks for confirmation. To replace keys that have a different"
                    + " value, use `--on-conflict overwrite`:",
                "");
        shell(
                commands.withIdentity(
                        "restore keys --prefix PREFIX --to-revision REVISION --into %s --on-conflict skip"
                                .formatted(name)));
        text(
                "",
                commands.onServers()
                        ? "To restore the whole keyspace into a separate cluster, with the spec"
                                + " from \"Quorum is lost\":"
                        : "To restore the whole keyspace into a separate cluster:",
                "");
        shell(
                commands.restore(
                        "run",
                        "--to-revision REVISION",
                        commands.onServers() ? commands.successor() : commands.beside("-before"),
                        1));
    }

    private void managerLost() {
        text("", "## The manager is lost", "");
        if (commands.onServers()) {
            text(
                    "Members on servers continue to serve clients, and systemd restarts them after"
                        + " a crash or a reboot. Backups, automatic repair and certificate renewal"
                        + " stop. To inspect or start a member without Quorate, run on its server:",
                    "",
                    "```",
                    "sudo systemctl status quorate-etcd-" + name,
                    "sudo journalctl -u quorate-etcd-%s -n 50".formatted(name),
                    "sudo systemctl start quorate-etcd-" + name,
                    "```",
                    "");
        }
        if (facts.spec().hosts().stream().anyMatch(HostSpec::local)) {
            text(
                    "Local members continue to run, and existing connections are not affected. New"
                        + " connections fail, because these members read their certificates from"
                        + " the state directory for each connection.",
                    "");
        }
        recoverState(
                "The state directory `%s` holds the CAs, the signing key and the journal, which are required to manage the cluster. Restore it promptly. If you have a copy, put it at the same path with the same owner, then check:"
                        .formatted(facts.stateRoot()));
        text(
                "",
                "If the state cannot be recovered, restore into a new cluster from the backup"
                        + " store, on any machine with Quorate. Its clients need new certificates:",
                "");
        shell(commands.elsewhere());
        serverAccess();
        localStoreWarning();
    }

    /// @param directoryText the instructions for a state that is not shared
    private void recoverState(String directoryText) {
        if (!facts.spec().backup().escrow().isEmpty()) {
            text(
                    "On a new machine, recover the spec, the keys and the hosts' public keys from the escrow. `%s` is the identity file of an escrow recipient. The command checks the escrow's signature, changes no member, and ends with the status:"
                            .formatted(RunbookCommands.RECOVERY),
                    "");
            shell(commands.recoverManager());
            text(
                    "",
                    "Then install the daemon there, and make sure that the old one does not"
                            + " return.",
                    "",
                    "### Without the escrow",
                    "");
        }
        text(
                facts.sharedState()
                        .map(url ->
                                "The keys and the journal are in the state at `%s`. Any machine can take over with `QUORATE_STATE`, the client certificate, and the age identity in `QUORATE_STATE_IDENTITY`. If the state cluster is lost, stop every daemon and restore that cluster from its own backup. Then check:"
                                        .formatted(url))
                        .orElse(directoryText),
                "");

        shell(commands.cluster("cluster status"), "quorate ops list");
    }

    private void everythingLost() {
        text(
                "",
                "## Everything is lost",
                "",
                "You need Quorate %s or later, %s, and the signing key fingerprint from this page. On a new machine, run:"
                        .formatted(facts.toolVersion(), String.join(", ", needed())),
                "");
        if (facts.spec().backup().escrow().isEmpty()) {
            shell(commands.elsewhere());
            serverAccess();
            text(
                    "",
                    "This creates a cluster with another name and new CAs, because there is no"
                        + " escrow. To keep both in the future, add `backup.escrow` to the spec.");
        } else {
            shell(commands.recoverAll());
            text(
                    "",
                    "`%s` is the identity file of an escrow recipient. The cluster keeps its name, its CAs and its backups, so clients keep their certificates. To use other hosts or addresses, run `quorate host trust -f SPEC`, and add `-f SPEC` to the last command."
                            .formatted(RunbookCommands.RECOVERY));
            if (commands.onServers()) {
                text(
                        "",
                        "If `host trust` reports a changed key, compare the fingerprint on the"
                                + " server's console, and add `--replace HOST`.");
            }
        }
        localStoreWarning();
    }

    private List<String> needed() {
        var needed = new ArrayList<String>();
        needed.add("access to `%s`".formatted(store()));
        if (facts.backups().store().orElse(null) instanceof StoreAddress.S3) {
            needed.add(
                    "its credentials in `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY` or in a"
                        + " profile (`daemon install` keeps a copy in `/etc/quorate/store.env`)");
        }
        if (facts.encrypted()) {
            needed.add(
                    "the age identity of a recipient in `%s`".formatted(RunbookCommands.IDENTITY));
        }
        return needed;
    }

    /// Warns if the backups would be lost together with this machine.
    private void localStoreWarning() {
        if (facts.backups().store().orElse(null) instanceof StoreAddress.Directory(var path)) {
            text(
                    "",
                    path.startsWith(facts.stateRoot())
                            ? "**The backup store is inside the state directory, so losing that"
                                    + " directory also loses the backups.** Copy the backups"
                                    + " elsewhere, or set another store in the spec."
                            : "The backup store is a directory on this machine. Unless it is a"
                                  + " network mount, copy it elsewhere, or it will be lost with the"
                                  + " machine.");
        }
    }

    private String store() {
        return facts.backups().store().map(StoreAddress::toString).orElse("unknown");
    }

    private void drills() {
        text(
                "",
                "## Test the restore",
                "",
                "A drill restores into a scratch cluster, compares every key and removes the"
                        + " cluster. It also measures the recovery time shown above.",
                "");
        shell(commands.withIdentity("dr drill"), commands.withStore("dr status"));
    }

    private void text(String... more) {
        lines.addAll(List.of(more));
    }

    private void shell(String... commands) {
        shell(List.of(commands));
    }

    private void shell(List<String> commands) {
        lines.add("```sh");
        lines.addAll(commands);
        lines.add("```");
    }
}
