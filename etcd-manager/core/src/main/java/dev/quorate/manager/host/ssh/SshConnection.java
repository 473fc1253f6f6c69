package dev.quorate.manager.host.ssh;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import dev.quorate.Deadline;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Waiting;
import dev.quorate.io.ChildProcesses;
import dev.quorate.io.DiskReserve;
import dev.quorate.io.DurableFiles;
import dev.quorate.io.Sha256;
import dev.quorate.manager.release.ExternalCommand;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.SshTarget;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/// Runs shell scripts as root on one server, with the system's OpenSSH client. For a local host,
/// `sh` takes the place of `ssh`.
///
/// Calls share one connection, also between processes. The remote command line is a constant. The
/// script and its arguments are sent on standard input, and the arguments are never evaluated.
public final class SshConnection {
    /// Printed after the login and after sudo. Any earlier output is from ssh or the login shell.
    static final String LOGGED_IN = "quorate-logged-in";

    private static final String STARTED = "quorate-script-started";

    /// Has no backslash, line break or exclamation mark, so that every login shell passes it on
    /// unchanged.
    private static final String COMMAND =
            "sh -c 'echo "
                    + LOGGED_IN
                    + " >&2; read -r loader || exit; [ \"$(id -u)\" = 0 ] || set -- sudo -n; exec"
                    + " \"$@\" sh -c \"$loader\"'";

    /// Reads the number of arguments, the arguments and the script, one per line. A truncated
    /// script does not run.
    private static final String LOADER =
            "export LC_ALL=C PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin; cd"
                + " /; read -r n || exit; while IFS= read -r v || exit; do case $v in *\\\\*)"
                + " v=$(printf %b. \"$v\"); v=${v%.};; esac; [ $# -lt $n ] || break; set -- \"$@\""
                + " \"$v\"; done; echo "
                    + STARTED
                    + "; echo "
                    + STARTED
                    + " >&2; eval \"$v\"";

    private static final Pattern CLIENT_LOG =
            Pattern.compile("(?m)^(debug\\d: |Transferred: |Bytes per second: ).*\\R?");
    private static final int SSH_FAILED = 255;
    private static final int OUTPUT_BYTES_MAX = 16 << 20;
    private static final long POLL_MILLIS = 5;

    /// The commands that end the shared connections that this process has used.
    private static final Set<List<String>> SHARED = ConcurrentHashMap.newKeySet();

    private final SshTarget target;
    private final boolean local;
    private final Path stateRoot;
    private final SshFailures failures;

    /// The exit code and output of a script.
    public record Result(int exitCode, String out, String err) {}

    /// Writes a script's standard input.
    public interface Payload {
        void writeTo(OutputStream in) throws IOException;
    }

    /// Does not connect yet.
    public SshConnection(HostSpec host, Path stateRoot) {
        this(host, stateRoot, Subcommand.HOST_TRUST.run());
    }

    /// @param trust the `host trust` command that covers this host
    public SshConnection(HostSpec host, Path stateRoot, Remedy trust) {
        this.target = host.ssh().orElse(SshTarget.of(host.address()));
        this.local = host.local();
        this.stateRoot = stateRoot.toAbsolutePath();
        this.failures = new SshFailures(target, local, host.name(), trust, knownHosts());
    }

    /// Returns the file in which this host's key is recorded.
    public Path knownHosts() {
        return target.knownHosts().orElse(stateRoot.resolve("known_hosts"));
    }

    SshFailures failures() {
        return failures;
    }

    String destination() {
        return target.host();
    }

    /// Returns the options of `ssh`, without the program, the destination and connection sharing.
    /// For each option, ssh uses the first value, so put overrides in front.
    public List<String> sshOptions() {
        var settings =
                new ArrayList<>(
                        List.of(
                                "BatchMode=yes",
                                "StrictHostKeyChecking=yes",
                                "UpdateHostKeys=no",
                                "CheckHostIP=no",
                                "NoHostAuthenticationForLocalhost=no",
                                "ConnectTimeout=5",
                                "ConnectionAttempts=1",
                                "ServerAliveInterval=2",
                                "ServerAliveCountMax=3",
                                "ForwardAgent=no",
                                "ForwardX11=no",
                                "ClearAllForwardings=yes",
                                "RequestTTY=no",
                                "RemoteCommand=none"));
        // Unlike UserKnownHostsFile, this option does not expand % or $, and it leaves the user's
        // files in effect.
        var trusted = "GlobalKnownHostsFile=" + quoted(knownHosts());
        settings.addAll(
                target.knownHosts().isPresent()
                        ? List.of(trusted, "UserKnownHostsFile=/dev/null")
                        : List.of(trusted + " /etc/ssh/ssh_known_hosts"));
        target.identityFile()
                .ifPresent(key ->
                        settings.addAll(
                                List.of(
                                        "IdentityFile=" + quoted(key).replace("%", "%%"),
                                        "IdentitiesOnly=yes")));
        // ssh would skip the missing key, and log in with one that its configuration names.
        if (target.identityFile().filter(SshConnection::isMissing).isPresent()) {
            settings.add("PubkeyAuthentication=no");
        }
        var options = new ArrayList<String>();
        settings.forEach(setting -> options.addAll(List.of("-o", setting)));
        target.port().ifPresent(port -> options.addAll(List.of("-p", port.toString())));
        target.user().ifPresent(user -> options.addAll(List.of("-l", user)));
        return options;
    }

    /// Returns whether ssh cannot identify a key. With an agent, the public half is enough.
    private static boolean isMissing(Path key) {
        return !Files.isReadable(key) && !Files.isReadable(Path.of(key + ".pub"));
    }

    /// Returns whether the server refuses the login without an SSH agent. False also stands for a
    /// server that cannot be asked.
    public boolean needsAgent() throws InterruptedException {
        var command =
                new ArrayList<>(
                        List.of("ssh", "-o", "IdentityAgent=none", "-o", "ControlPath=none"));
        command.addAll(sshOptions());
        command.addAll(List.of("--", target.host(), "true"));
        try {
            return new ExternalCommand(command, Path.of("/"), System.getenv())
                    .run(Duration.ofSeconds(20))
                    .output()
                    .contains("Permission denied (");
        } catch (IOException _) {
            return false;
        }
    }

    /// Runs a POSIX shell script with empty standard input.
    public Result run(String script, List<String> arguments, Duration deadline)
            throws IOException, InterruptedException {
        return run(script, arguments, _ -> {}, deadline);
    }

    /// Runs a POSIX shell script, which must not exit with 255. The script may keep running after a
    /// failure.
    ///
    /// @param payload the script's standard input; it ends early if the connection is lost
    /// @throws java.net.ConnectException if the machine is silent
    /// @throws SshException for any other failure to run the script to its end
    public Result run(String script, List<String> arguments, Payload payload, Duration deadline)
            throws IOException, InterruptedException {

        return run(script, arguments, payload, deadline, Optional.empty());
    }

    /// @param outputFile receives standard output instead of the result; see [#scriptOutputOffset]
    Result run(
            String script,
            List<String> arguments,
            Payload payload,
            Duration deadline,
            Optional<Path> outputFile)
            throws IOException, InterruptedException {
        var end = Deadline.after(deadline);
        Process process;
        try {
            var builder = new ProcessBuilder(local ? List.of("/bin/sh", "-c", COMMAND) : command());
            if (local) {
                // As with ssh, variables such as ETCDCTL_ENDPOINTS must not reach the script.
                builder.environment().keySet().retainAll(List.of("PATH"));
            }
            outputFile.ifPresent(file -> builder.redirectOutput(file.toFile()));
            process = ChildProcesses.start(builder);
        } catch (IOException e) {
            throw failures.notLaunched(e);
        }
        try (var _ = Waiting.on(local ? "a script on this machine" : "SSH to " + target.host())) {
            Thread.ofPlatform()
                    .daemon()
                    .name("ssh-input")
                    .start(() -> send(process, script, arguments, payload));
            var out = new ByteArrayOutputStream();
            var err = new ByteArrayOutputStream();
            boolean ended;
            // A blocking read could outlast the deadline, because the shared connection also holds
            // these pipes.
            do {
                ended = process.waitFor(POLL_MILLIS, TimeUnit.MILLISECONDS);
                drain(process.getInputStream(), out);
                drain(process.getErrorStream(), err);
                outputFile.ifPresent(file -> DiskReserve.require(file.resolveSibling(""), 0));
            } while (!ended && !end.expired());
            var log = err.toString(UTF_8);
            var output =
                    outputFile.isPresent()
                            ? afterStart(log).map(_ -> "")
                            : afterStart(out.toString(UTF_8));
            if (output.isEmpty()) {
                throw ended ? failures.notStarted(log) : failures.notStartedInTime(log);
            }
            if (!ended || process.exitValue() == SSH_FAILED) {
                throw ended ? failures.lost(afterStart(log).orElse("")) : failures.timedOut();
            }
            return new Result(
                    process.exitValue(),
                    output.get(),
                    CLIENT_LOG.matcher(afterStart(log).orElse("")).replaceAll(""));
        } finally {
            // Listing descendants reads every process of this machine, and an exited one has none.
            if (process.isAlive()) {
                // Process.destroy would wait for a blocked write to standard input.
                process.descendants().forEach(ProcessHandle::destroyForcibly);
                process.toHandle().destroyForcibly();
            }
        }
    }

    private List<String> command() {
        var options = sshOptions();
        // The debug log shows how far a connection got. With -v, the shared connection would keep
        // our pipe open.
        var command = new ArrayList<>(List.of("ssh", "-o", "LogLevel=DEBUG1"));
        command.addAll(options);
        command.addAll(
                List.of(
                        "-o",
                        "ControlMaster=auto",
                        "-o",
                        "ControlPersist=30",
                        "-o",
                        "ControlPath=" + controlPath(options)));
        var stop = new ArrayList<>(command);
        stop.addAll(List.of("-O", "stop", "--", target.host()));
        SHARED.add(stop);
        command.addAll(List.of("--", target.host(), COMMAND));
        return command;
    }

    /// Ends the `ssh` processes of this process. A shared connection ends as soon as no other
    /// command uses it.
    public static void closeAll() throws InterruptedException {
        ProcessHandle.current()
                .children()
                .filter(child -> child.info().command().orElse("").endsWith("/ssh"))
                .forEach(ProcessHandle::destroy);
        for (var command : SHARED) {
            try {
                var _ =
                        new ExternalCommand(command, Path.of("/"), System.getenv())
                                .run(Duration.ofSeconds(2));
            } catch (IOException _) {
                // The connection then ends when ControlPersist expires.
            }
        }
    }

    /// Returns a socket path that depends on everything that authenticates either side. The state
    /// directory is not used, because a socket path has at most 107 bytes. Without a private
    /// directory, connections are not shared.
    private String controlPath(List<String> options) {
        try {
            var self = Path.of("/proc/self");
            var directory = Path.of("/tmp/quorate-ssh-" + Files.getAttribute(self, "unix:uid"));
            Files.createDirectories(directory, DurableFiles.OWNER_DIRECTORY);
            var found = Files.readAttributes(directory, PosixFileAttributes.class, NOFOLLOW_LINKS);
            if (!found.owner().equals(Files.getOwner(self))
                    || !found.permissions().equals(DurableFiles.OWNER_DIRECTORY.value())) {
                return "none";
            }
            var digest = Sha256.newDigest();
            digest.update(
                    (options + target.host() + System.getenv("SSH_AUTH_SOCK")).getBytes(UTF_8));
            if (Files.isRegularFile(knownHosts())) {
                digest.update(Files.readAllBytes(knownHosts()));
            }
            return directory + "/" + HexFormat.of().formatHex(digest.digest(), 0, 8) + "%C";
        } catch (IOException _) {
            return "none";
        }
    }

    private static void send(
            Process process, String script, List<String> arguments, Payload payload) {
        var lines = new StringBuilder(LOADER + "\n" + arguments.size() + "\n");
        arguments.forEach(argument -> lines.append(line(argument)));
        lines.append(line(script));
        try (var in = process.getOutputStream()) {
            in.write(lines.toString().getBytes(UTF_8));
            payload.writeTo(in);
        } catch (IOException _) {
            // ssh or the script has exited, and reports why.
        }
    }

    private static String line(String value) {
        return value.replace("\\", "\\\\").replace("\n", "\\n") + "\n";
    }

    private static String quoted(Path file) {
        return '"' + file.toString().replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    }

    private static void drain(InputStream from, ByteArrayOutputStream to) throws IOException {
        var bytes = from.readNBytes(from.available());
        to.write(bytes, 0, Math.min(bytes.length, OUTPUT_BYTES_MAX - to.size()));
    }

    /// Returns where the script's output begins in a file, after any output of the login shell.
    static int scriptOutputOffset(Path outputFile) throws IOException {
        try (var in = Files.newInputStream(outputFile)) {
            var head = new String(in.readNBytes(1 << 20), StandardCharsets.ISO_8859_1);
            return head.indexOf(STARTED + "\n") + STARTED.length() + 1;
        }
    }

    private static Optional<String> afterStart(String output) {
        var at = output.indexOf(STARTED + "\n");
        return at < 0 ? Optional.empty() : Optional.of(output.substring(at + STARTED.length() + 1));
    }
}
