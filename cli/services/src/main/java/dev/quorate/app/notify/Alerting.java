package dev.quorate.app.notify;

import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.ProgressListener;
import dev.quorate.manager.json.RecordFile;
import dev.quorate.manager.state.LockManager.Holder;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.directory.ManagerState;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Says where notifications and the heartbeat go, in the same words for every command, and without
/// secrets.
///
/// The daemon reads `daemon.yaml` only when it starts. It therefore records what it has read, and
/// the file counts only while no daemon is running.
///
/// @param destinations empty if they are unknown; a warning then says why
public record Alerting(
        Optional<Destinations> destinations, List<String> warnings, Optional<Remedy> remedy) {
    private static final Remedy RESTART = Remedy.restartDaemon("to apply " + DaemonConfig.FILE);

    /// The receivers, without the paths and passwords of their URLs and the arguments of commands.
    public record Destinations(List<String> channels, Optional<String> heartbeat) {
        static Destinations of(DaemonConfig config) {
            return new Destinations(
                    config.channels().stream().map(Channel::name).toList(),
                    config.heartbeat().map(heartbeat -> heartbeat.url().toString()));
        }
    }

    /// The alert destinations that a daemon has read at its start.
    ///
    /// @param since when it became active; in a container, every daemon has the same pid
    record Loaded(long pid, Instant since, Destinations destinations) {}

    /// Describes a daemon that starts with this configuration.
    public static Alerting ofInstallation(DaemonConfig config, Path stateRoot) {
        var destinations = Optional.of(Destinations.of(config));
        if (!config.channels().isEmpty()) {
            return new Alerting(destinations, List.of(), Optional.empty());
        }
        return new Alerting(
                destinations,
                List.of("the daemon sends no notification when backups fail or quorum is lost"),
                Optional.of(
                        Remedy.check(
                                        "unless Prometheus alerts you, add a channel to %s"
                                                .formatted(file(stateRoot)))
                                .then(RESTART)));
    }

    /// Describes a recovered manager. Its escrow never contains the file.
    public static Alerting ofRecovery(Path stateRoot) {
        Optional<Destinations> onDisk = read(stateRoot);
        if (onDisk.isPresent() && !onDisk.get().channels().isEmpty()) {
            return new Alerting(onDisk, List.of(), Optional.empty());
        }
        String local =
                onDisk.isPresent()
                        ? "this machine has no notification channel"
                        : unusable(stateRoot);
        return new Alerting(
                onDisk,
                List.of(
                        "%s is not recovered from the escrow, and %s"
                                .formatted(DaemonConfig.FILE, local)),
                Optional.of(
                        Remedy.check(
                                "put your copy at %s, or write the file again, before you start the daemon"
                                        .formatted(file(stateRoot)))));
    }

    /// Describes the active daemon of this machine, or the file if no daemon is active.
    public static Alerting ofStatus(ManagerState state) throws IOException {
        List<Holder> daemons = state.daemons();
        if (daemons.isEmpty()) {
            return ofStoppedDaemon(state.root());
        }
        Optional<Holder> local = state.daemonLocks().holder(Role.LEADER);
        Optional<Destinations> inUse = Optional.empty();
        var warnings = new ArrayList<String>();
        Optional<Remedy> remedy = Optional.empty();
        if (local.isPresent()) {
            inUse = loadedBy(local.get(), state.root());
            Optional<Destinations> onDisk = read(state.root());
            if (inUse.isEmpty()) {
                warnings.add("cannot read which channels the running daemon has loaded");
            } else if (onDisk.isEmpty()) {
                warnings.add(unusable(state.root()) + "; the running daemon has loaded it earlier");
                remedy = Optional.of(showProblem());
            } else if (!onDisk.equals(inUse)) {
                warnings.add(file(state.root()) + " has changed since the daemon started");
                remedy = Optional.of(RESTART);
            }
        }
        if (local.isEmpty() || daemons.size() > 1) {
            warnings.add(
                    "the channels of other daemons are unknown; run this command on their"
                            + " machines");
        }
        return new Alerting(inUse, warnings, remedy);
    }

    private static Alerting ofStoppedDaemon(Path stateRoot) {
        Optional<Destinations> onDisk = read(stateRoot);
        if (onDisk.isEmpty()) {
            return new Alerting(onDisk, List.of(unusable(stateRoot)), Optional.of(showProblem()));
        }
        if (onDisk.get().equals(Destinations.of(DaemonConfig.NONE))) {
            return new Alerting(onDisk, List.of(), Optional.empty());
        }
        return new Alerting(
                onDisk,
                List.of("nothing is sent while the daemon is not running"),
                Optional.empty());
    }

    /// Records the configuration for [#ofStatus], if this process is the active daemon.
    public static void recordLoaded(ManagerState state, DaemonConfig config) throws IOException {
        Optional<Holder> active = state.daemonLocks().holder(Role.LEADER);
        if (active.isPresent() && active.get().pid() == ProcessHandle.current().pid()) {
            loadedFile(state.root())
                    .createDirectory()
                    .writeWithoutSync(
                            new Loaded(
                                    active.get().pid(),
                                    active.get().since(),
                                    Destinations.of(config)));
        }
    }

    /// Returns one line for the notifications, and one for the heartbeat.
    public List<String> lines() {
        if (destinations.isEmpty()) {
            return List.of("Notifications: unknown", "Heartbeat: unknown");
        }
        List<String> channels = destinations.get().channels();
        String receivers =
                channels.isEmpty() ? "no channel is configured" : String.join(", ", channels);
        return List.of(
                "Notifications: " + Text.printable(receivers),
                "Heartbeat: " + destinations.get().heartbeat().orElse("none"));
    }

    /// Reports the warnings and their remedy.
    public void warn(ProgressListener progress) {
        warnings.forEach(progress::warning);
        remedy.ifPresent(progress::next);
    }

    private static Optional<Destinations> loadedBy(Holder daemon, Path stateRoot) {
        try {
            return loadedFile(stateRoot)
                    .readIfValid()
                    .filter(loaded ->
                            loaded.pid() == daemon.pid() && loaded.since().equals(daemon.since()))
                    .map(Loaded::destinations);
        } catch (IOException unreadable) {
            return Optional.empty();
        }
    }

    /// Returns empty if the file is invalid or unreadable. The error may quote the file, so users
    /// of the API must not see it.
    private static Optional<Destinations> read(Path stateRoot) {
        try {
            return Optional.of(Destinations.of(DaemonConfig.read(stateRoot)));
        } catch (OperatorException unusable) {
            return Optional.empty();
        }
    }

    private static String unusable(Path stateRoot) {
        return file(stateRoot) + " is invalid or unreadable";
    }

    private static Remedy showProblem() {
        return Subcommand.DAEMON_INSTALL
                .with("--dry-run")
                .comment("shows the problem in " + DaemonConfig.FILE);
    }

    private static Path file(Path stateRoot) {
        return stateRoot.resolve(DaemonConfig.FILE);
    }

    private static RecordFile<Loaded> loadedFile(Path stateRoot) {
        return new RecordFile<>(stateRoot.resolve("daemon").resolve("alerting.json"), Loaded.class);
    }
}
