package dev.quorate.app.kit;

import dev.quorate.Remedy;
import dev.quorate.ShellText;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.backup.repository.Stores;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.SshTarget;
import dev.quorate.manager.spec.value.StoreAddress;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Composes the file of a kit: instructions for an operator who has nothing else, and then the
/// content.
final class KitText {
    // KitParser and KitCopy look for these words, also in the kits of earlier releases.
    static final String TITLE = "Quorate recovery kit for the etcd cluster";
    static final String DIRECTORY = "The store: the directory ";
    static final String BUCKET = "Access to the store ";
    static final String LAST_INSTRUCTION = "Quorate reads the remaining lines. Do not edit them.";

    private final List<String> comments = new ArrayList<>();
    private final RecoveryKit kit;

    private final String file;

    private KitText(RecoveryKit kit, String file) {
        this.kit = kit;
        this.file = file;
    }

    /// @param file the name with which the commands refer to the kit
    static String of(RecoveryKit kit, ClusterSpec spec, String file) {
        var text = new KitText(kit, file);
        text.addIntroduction();
        text.addMissingLogins(spec);
        text.addCommands();
        text.addStoreCommands(spec.backup().secondary());
        return text.withContent();
    }

    /// Composes the kit of a daemon without persistent state, whose spec is unknown.
    static String ofPod(RecoveryKit kit, String file) {
        var text = new KitText(kit, file);
        text.addIntroduction();
        text.addPodCommands();
        text.addStoreCommands(Optional.empty());
        return text.withContent();
    }

    private String withContent() {
        return compose(comments, kit);
    }

    static String compose(List<String> comments, RecoveryKit kit) {
        var lines = new ArrayList<String>();
        comments.forEach(line -> lines.add(("# " + Text.printable(line)).strip()));
        String last = "# " + LAST_INSTRUCTION;
        lines.add(KitChecksums.of(String.join("\n", lines) + last, kit).line());
        lines.add(last);
        lines.addAll(kit.lines());
        return String.join("\n", lines) + "\n";
    }

    private void addIntroduction() {
        comments.add("%s \"%s\"".formatted(TITLE, kit.cluster()));
        comments.add("");
        comments.add(
                "This file opens the backups, and gives full control of the cluster. Keep it away"
                        + " from");
        comments.add("the manager and the cluster, for example in a password manager.");
        comments.add("");

        comments.add("A recovery also needs the following, which this file lacks:");
        comments.add("  - " + storeAccess(kit.store()));
    }

    private void addMissingLogins(ClusterSpec spec) {
        List<SshTarget> servers =
                spec.accessibleHosts().stream().flatMap(host -> host.ssh().stream()).toList();
        if (!servers.isEmpty()) {
            List<String> keys =
                    servers.stream()
                            .flatMap(server -> server.identityFile().stream())
                            .map(Path::toString)
                            .distinct()
                            .toList();
            String place = keys.isEmpty() ? "" : ", in " + String.join(" and ", keys);
            comments.add("  - The SSH key for %s%s".formatted(SshTarget.list(servers), place));
        }
        if (spec instanceof AdoptedSpec adopted && adopted.access().login().isPresent()) {
            comments.add(
                    "  - The password of the etcd user " + adopted.access().login().get().user());
        }
        comments.add("");
    }

    private static String storeAccess(StoreAddress store) {
        if (store.directory().isPresent()) {
            return DIRECTORY + store.directory().get();
        }
        // The kit has the CA.
        List<String> needed = Stores.prerequisites(store.withCaFile(Optional.empty()));
        return "%s%s: %s".formatted(BUCKET, store, String.join(", ", needed));
    }

    private void addCommands() {
        String name = kit.cluster();
        add("Test this kit, on any machine:", withKit(Subcommand.DR_DRILL.run()));
        add(
                "If the manager is lost, continue on a new machine:",
                withKit(Subcommand.DR_RECOVER_MANAGER.run())
                        .then(withKit(Subcommand.DAEMON_INSTALL.run())));
        add("If quorum is lost, on the manager:", withKit(Subcommand.DR_RECOVER_QUORUM.on(name)));
        add(
                "If data was deleted or damaged, go back to an earlier time, on the manager:",
                withKit(Subcommand.RESTORE_RUN.on(name).with("--to-time", "TIME", "--in-place")));
    }

    private void addPodCommands() {
        String name = kit.cluster();
        comments.add("");
        add("Test this kit, on any machine:", withKit(Subcommand.DR_DRILL.run()));
        add(
                "To restore the Helm chart's StatefulSet, on a machine with a kubeconfig:",
                Subcommand.CLUSTER_ADOPT
                        .with("--deployment", "NAMESPACE/DEPLOYMENT")
                        .then(
                                withKit(
                                        Subcommand.RESTORE_RUN
                                                .on(name)
                                                .with("--to-time", "TIME", "--in-place"))));
        add(
                "If the signing key is lost, recover it to clusters/%s/pki/signer/key.pem in the state directory:"
                        .formatted(name),
                withKit(Subcommand.DR_RECOVER_MANAGER.run()));
    }

    private void addStoreCommands(Optional<StoreAddress> secondary) {
        String name = kit.cluster();
        Remedy toFile =
                withKit(
                        Subcommand.RESTORE_RUN
                                .on(name)
                                .with("--latest", "--to-file", name + ".db"));
        add("To get the latest data as a snapshot file, on any machine:", toFile);

        if (secondary.isPresent()) {
            add(
                    "If the store is lost, read the secondary store:",
                    toFile.withAll(Stores.complete(secondary.get()).arguments()));
        }
        add(
                "Without Quorate, decrypt a snapshot from the store:",
                Remedy.shell(
                        "age -d -i %s data.zst.age | zstd -d > snapshot.db"
                                .formatted(ShellText.quoted(file))));
    }

    private Remedy withKit(Remedy command) {
        return command.with("--recovery-kit", file);
    }

    private void add(String purpose, Remedy commands) {
        comments.add(purpose);
        commands.lines().forEach(line -> comments.add("  " + line));
        comments.add("");
    }
}
