package dev.quorate.manager.host.local;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.io.ChildProcesses;
import dev.quorate.io.DurableFiles;
import dev.quorate.io.Sha256;
import dev.quorate.manager.host.GuardRefusal;
import dev.quorate.manager.host.GuardScript;
import dev.quorate.manager.host.Host.LaunchSpec;

import java.io.File;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/// Starts members through `start-guard.sh`, which checks on the host whether the start is safe.
///
/// The script is stored in the state directory under its digest, so a newer Quorate never changes a
/// script that an older one is about to run.
final class StartGuard {
    /// The guard reads about 30 MB and syncs a few small files, which takes seconds on a busy disk.
    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    private static final String FILE_PREFIX = "start-guard-";
    private static final int DIGEST_DIGITS = 16;
    private static final String DEFAULT_PATH =
            "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    private static final String UNSUPPORTED_ARCH = "ETCD_UNSUPPORTED_ARCH";

    private final Path directory;
    private final ProcessTable processes;

    /// @param directory the directory for the script, created if missing
    StartGuard(Path directory, ProcessTable processes) {
        this.directory = directory;
        this.processes = processes;
    }

    /// Returns whether a command-line argument is a guard script of any version.
    static boolean isGuard(String argument) {
        return argument.substring(argument.lastIndexOf('/') + 1).startsWith(FILE_PREFIX);
    }

    /// Returns the etcd process that a guard will become, by parsing the arguments from [#command].
    static ProcessTable.Entry asEtcdProcess(ProcessTable.Entry guard) {
        var arguments = guard.commandLine();
        var script =
                IntStream.range(0, arguments.size())
                        .filter(i -> isGuard(arguments.get(i)))
                        .findFirst();
        var binary = script.orElseThrow() + 1 + GuardScript.BINARY;
        if (binary + 1 >= arguments.size()) {
            return guard;
        }
        var etcd = new ArrayList<>(arguments.subList(binary + 2, arguments.size()));
        etcd.addFirst(arguments.get(binary));
        return new ProcessTable.Entry(guard.pid(), guard.startTicks(), etcd);
    }

    /// Returns once the guard has executed etcd, even if etcd has already exited.
    ///
    /// @throws OperatorException if the guard refused the start
    void start(MemberPaths paths, LaunchSpec launch) throws IOException, InterruptedException {
        var log = new MemberLog(paths);
        log.prepare();
        var logSize = log.size();
        var process = spawn(paths, launch);
        var binary = launch.binary().toString();
        var settled =
                Deadline.after(TIMEOUT)
                        .await(() ->
                                !process.isAlive()
                                        || processes
                                                .read(process.pid())
                                                .filter(seen -> seen.program().equals(binary))
                                                .isPresent());
        if (!settled) {
            throw stuck(paths, launch, process.pid());
        }
        if (process.isAlive()) {
            return;
        }
        var refusal = GuardRefusal.of(process.exitValue());
        if (refusal.isPresent()) {
            throw refusal.get()
                    .toException(launch, paths.forGuard(), log.lastGuardLine(logSize), "");
        }
        // Any other exit code is from etcd. The observer finds the cause in the log.
    }

    private Process spawn(MemberPaths paths, LaunchSpec launch) throws IOException {
        // setsid detaches the process from the terminal and from signals sent to the manager.
        // Values are passed as arguments and never become shell text.
        var stateRoot = directory.resolveSibling("");
        var account = ScratchAccount.assignedTo(stateRoot);
        var builder = new ProcessBuilder(command(paths, launch, account));
        builder.environment().clear();
        account.ifPresent(user ->
                builder.environment().put("SWITCH_USER", String.join(" ", user.switchUser())));
        builder.environment().putAll(environment(System.getenv()));
        builder.environment().put("OOM_SCORE_ADJ", Integer.toString(OomScore.ofMember(stateRoot)));
        builder.directory(new File("/"))
                .redirectInput(Redirect.from(new File("/dev/null")))
                .redirectOutput(Redirect.appendTo(paths.log().toFile()))
                .redirectErrorStream(true);
        return ChildProcesses.startDetached(builder);
    }

    /// Builds a minimal environment, because etcd treats `ETCD_…` variables as flags.
    /// `ETCD_UNSUPPORTED_ARCH` is passed on, because 3.4 does not start on arm64 without it
    /// (etcdmain/etcd.go, `checkSupportArch`; 3.5 and later do).
    ///
    /// @param ours this process's environment
    static Map<String, String> environment(Map<String, String> ours) {
        var environment = new HashMap<String, String>();
        environment.put("PATH", ours.getOrDefault("PATH", DEFAULT_PATH));
        environment.put("LC_ALL", "C");
        var accepted = ours.get(UNSUPPORTED_ARCH);
        if (accepted != null) {
            environment.put(UNSUPPORTED_ARCH, accepted);
        }
        return environment;
    }

    private List<String> command(
            MemberPaths paths, LaunchSpec launch, Optional<ScratchAccount> account)
            throws IOException {
        var command = new ArrayList<>(List.of("sh", script().toString()));
        command.addAll(GuardScript.arguments(paths.forGuard(), launch));
        if (account.isEmpty()) {
            command.addFirst("setsid");
            return command;
        }
        var certificates =
                launch.arguments().stream()
                        .filter(flag -> flag.matches("--(peer-)?key-file=.*"))
                        .map(flag ->
                                Path.of(flag.substring(flag.indexOf('=') + 1)).resolveSibling(""))
                        .toList();
        return account.get()
                .expose(
                        command,
                        launch.binary(),
                        paths.view(),
                        certificates,
                        DurableFiles.directory(paths.dataDir()));
    }

    private Path script() throws IOException {
        var content = GuardScript.text().getBytes(StandardCharsets.UTF_8);
        var digest =
                HexFormat.of()
                        .formatHex(Sha256.newDigest().digest(content))
                        .substring(0, DIGEST_DIGITS);
        var script = directory.resolve(FILE_PREFIX + digest + ".sh");
        if (!Files.isRegularFile(script) || !Arrays.equals(Files.readAllBytes(script), content)) {
            Files.createDirectories(directory, DurableFiles.OWNER_DIRECTORY);
            DurableFiles.replace(script, content);
        }
        return script.toAbsolutePath();
    }

    private static OperatorException stuck(MemberPaths paths, LaunchSpec launch, long pid) {
        var member = launch.memberRecord().member();
        return ErrorCode.TIMED_OUT.error(
                "the start guard for %s (PID %d) has not finished after %s"
                        .formatted(member, pid, Text.duration(TIMEOUT)),
                "The start guard is still running and may yet start the member.",
                Subcommand.MEMBER_LIST
                        .on(launch.memberRecord().cluster())
                        .comment(
                                "if the member has not started, check the load, and the disk of "
                                        + paths.dataDir()));
    }
}
