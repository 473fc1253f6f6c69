package dev.quorate.manager.host.ssh;

import static dev.quorate.ShellText.singleQuoted;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.io.UserText;
import dev.quorate.manager.spec.SshTarget;

import java.io.IOException;
import java.net.ConnectException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Turns the debug log of a failed `ssh` into an exception. Only a silent machine gives a
/// [ConnectException].
record SshFailures(SshTarget target, boolean local, String host, Remedy trust, Path knownHosts) {

    private static final String UNCHANGED = "The command did not run on the host.";
    private static final String UNKNOWN =
            "The command may have taken effect on the host, or may still do so. It is safe to run"
                    + " it again.";

    /// A dead machine alternates between these, which must not look like a new problem.
    private static final String NO_ANSWER = "connection timed out or no route to host";

    private static final String NO_ANSWER_BEHIND_JUMP_HOST =
            "no answer through the jump host: the connection timed out or was closed";

    /// What ssh prints for any failure of a proxy, whatever the cause.
    private static final Pattern PROXY_ENDED =
            Pattern.compile(
                    "UNKNOWN port 65535|_exchange_identification|banner exchange|stdio forwarding"
                            + " failed");

    private static final Pattern SKIPPED_KEY =
            Pattern.compile("Load key \"(?<key>.+)\": .+|sign_and_send_pubkey: .+");

    /// These lines have a cause, and ssh follows them with a line that has none.
    private static final Pattern CAUSE_BEFORE_LAST =
            Pattern.compile(
                    "Received disconnect from |_exchange_identification: |Bad configuration"
                            + " option");

    private static final String UNVERIFIED = "Host key verification failed";

    private static final Pattern CONNECT =
            Pattern.compile("(?m)^ssh: connect to host \\S+ port \\d+: (.*)");
    private static final Pattern SILENT =
            Pattern.compile("connection timed out|no route to host|host is down");
    private static final Pattern OFFERED =
            Pattern.compile("Server host (?:key|certificate): \\S+ (SHA256:[\\w+/]+)");
    private static final Pattern RECORDED = Pattern.compile("Offending \\S+ key in (.*):(\\d+)");
    private static final Pattern KEY = Pattern.compile("\\s(AAAA[A-Za-z0-9+/]+=*)");

    /// The machine has answered.
    private static final Pattern NOT_SILENT =
            Pattern.compile(
                    "Connection established|master session id|Remote protocol version|Connection"
                            + " refused");

    /// @param log the standard error of an ssh that exited before the script started
    IOException notStarted(String log) {
        var reason = lastWords(log);
        // sudo may print warnings before its reason, and hints after it.
        for (String line : messages(afterLogin(log))) {
            Optional<SudoRefusal> refusal = SudoRefusal.in(line);
            if (refusal.isPresent()) {
                return sudoFailed(line, refusal.get().advice(user()));
            }
        }
        if (local || (log.contains(SshConnection.LOGGED_IN) && reason.contains("sudo"))) {
            return sudoFailed(reason, "correct the problem that sudo reports");
        }
        if (log.contains(UNVERIFIED)) {
            return hostKey(log);
        }
        if (reason.contains("Permission denied (") || reason.contains("authentication failures")) {
            return loginFailed(log, reason);
        }
        if (isSilentBehindJumpHost(log)) {
            Optional<String> ofProxy = proxyError(log);
            return ofProxy.isPresent()
                    ? unexplained(ofProxy.get())
                    : silent(NO_ANSWER_BEHIND_JUMP_HOST);
        }
        var connect = CONNECT.matcher(log);
        if (connect.find()) {
            reason = connect.group(1).strip().toLowerCase(Locale.ROOT);
            if (SILENT.matcher(reason).matches() && !NOT_SILENT.matcher(log).find()) {
                return silent(NO_ANSWER);
            }
            if (reason.equals("connection refused")) {
                return failure(
                        ErrorCode.SSH_REFUSED, reason, Remedy.shell("%s true".formatted(login())));
            }
        }
        // An overloaded sshd accepts the connection but sends no banner.
        return failure(
                log.contains("banner exchange")
                        ? ErrorCode.SSH_LOGIN_TIMEOUT
                        : ErrorCode.SSH_FAILED,
                reason,
                Remedy.shell("%s true".formatted(login())));
    }

    /// ssh skips a key that it cannot load, and its last line then blames the server.
    private SshException loginFailed(String log, String verdict) {
        Remedy test =
                Remedy.shell("%s true".formatted(login()))
                        .comment("must work without a prompt; check the SSH user and key");
        Optional<Path> unreadable = target.identityFile().filter(file -> !Files.isReadable(file));
        if (unreadable.isPresent()) {
            return failure(
                    ErrorCode.SSH_LOGIN_FAILED,
                    "cannot read the SSH key " + unreadable.get(),
                    test);
        }
        var reasons = new ArrayList<String>();
        Remedy repair = Remedy.NONE;
        for (String line : messages(log.lines()).stream().distinct().toList()) {
            Matcher skipped = SKIPPED_KEY.matcher(line);
            if (!skipped.matches()) {
                continue;
            }
            String key = skipped.group("key");
            if (key != null && line.endsWith("bad permissions")) {
                reasons.add(line + " (other users have access to the file)");
                repair = repair.then(Remedy.shell("chmod 600").with(key));
            } else if (key != null && lacksLastLineBreak(key)) {
                reasons.add(line + " (the file lacks its last line break)");
                repair = repair.then(Remedy.shell("echo >>").with(key));
            } else {
                reasons.add(line);
            }
        }
        reasons.add(verdict);
        return failure(ErrorCode.SSH_LOGIN_FAILED, String.join("; ", reasons), repair.then(test));
    }

    private static boolean lacksLastLineBreak(String key) {
        try {
            Path file = Path.of(key);
            return Files.isRegularFile(file)
                    && UserText.read(file).endsWith("-----END OPENSSH PRIVATE KEY-----");
        } catch (IOException | InvalidPathException _) {
            return false;
        }
    }

    private SshException sudoFailed(String reason, String advice) {
        if (local) {
            return failure(
                    ErrorCode.SSH_SUDO_FAILED,
                    reason,
                    Remedy.check("run the same command as root, or " + advice));
        }
        return failure(
                ErrorCode.SSH_SUDO_FAILED,
                reason,
                Remedy.check(advice + ", or log in as root")
                        .then(Remedy.shell("%s sudo -n true".formatted(login()))));
    }

    private String user() {
        return local ? System.getProperty("user.name", "USER") : target.user().orElse("USER");
    }

    /// Returns the lines of ssh's log from the login on. This omits the server's banner, which can
    /// say anything.
    private static Stream<String> afterLogin(String log) {
        return log.lines().dropWhile(line -> !line.strip().endsWith(SshConnection.LOGGED_IN));
    }

    /// @param log the standard error of an ssh that had not started the script at the deadline
    IOException notStartedInTime(String log) {
        if (isSilentBehindJumpHost(log)) {
            return silent(NO_ANSWER_BEHIND_JUMP_HOST);
        }
        var shared = log.contains("Trying existing master") && !log.contains("ontrol socket ");
        var waiting = shared || log.contains("Connecting to ");
        return !waiting || NOT_SILENT.matcher(log).find()
                ? unfinished(ErrorCode.SSH_LOGIN_TIMEOUT, "the login did not finish in time")
                : silent(NO_ANSWER);
    }

    /// Returns whether ssh's log shows a connection through a jump host that got no answer. ssh
    /// does not tell a dead machine from a dead jump host. A replacement also needs the
    /// confirmation of other servers, which a dead jump host prevents.
    private static boolean isSilentBehindJumpHost(String log) {
        return log.contains("Executing proxy") && !NOT_SILENT.matcher(log).find();
    }

    /// Returns the proxy's own error, if the log has one that is not about a silent machine.
    private static Optional<String> proxyError(String log) {
        return messages(log.lines().dropWhile(line -> !line.contains("Executing proxy"))).stream()
                .filter(line -> !PROXY_ENDED.matcher(line).find())
                .filter(line -> !SILENT.matcher(line.toLowerCase(Locale.ROOT)).find())
                .reduce((_, later) -> later);
    }

    /// Reports ssh's own words, for a failure whose cause is not known.
    private SshException unexplained(String reason) {
        return failure(ErrorCode.SSH_FAILED, reason, Remedy.shell("%s true".formatted(login())));
    }

    SshException timedOut() {
        return unfinished(ErrorCode.SSH_TIMEOUT, "the command did not finish in time");
    }

    /// @param log the standard error since the script started
    SshException lost(String log) {
        List<String> messages = messages(log.lines());
        if (!messages.isEmpty()) {
            return unfinished(
                    ErrorCode.SSH_FAILED, "the command was aborted: " + messages.getLast());
        }
        return unfinished(
                ErrorCode.SSH_FAILED,
                local ? "the command was aborted" : "the connection was lost");
    }

    SshException notLaunched(IOException cause) {
        String reason = String.valueOf(cause.getMessage());
        // The JDK has ENOENT only in the text.
        if (!Pattern.compile("error(=|: )2\\b").matcher(reason).find()) {
            return unexplained(reason);
        }
        return failure(
                ErrorCode.TOOL_MISSING,
                reason,
                Remedy.check("install the OpenSSH client (openssh-client)"));
    }

    private ConnectException silent(String reason) {
        var error =
                failure(
                                ErrorCode.HOST_UNREACHABLE,
                                reason,
                                Remedy.shell("%s true".formatted(login())).then(Remedy.RETRY))
                        .error();
        var silent = new ConnectException(error.problem());
        silent.initCause(error.withUnchanged(UNKNOWN));
        return silent;
    }

    private SshException hostKey(String log) {
        var offered = OFFERED.matcher(log);
        var fingerprint = offered.find() ? offered.group(1) : "unknown";

        var recorded = RECORDED.matcher(log);
        if (recorded.find()) {
            String file = recorded.group(1);
            int line = Integer.parseInt(recorded.group(2));
            return failure(
                    ErrorCode.SSH_HOST_KEY_CHANGED,
                    "the host key has changed from %s (%s:%d) to %s"
                            .formatted(fingerprint(file, line), file, line, fingerprint),
                    ChangedHostKeys.remedy(trust, List.of(host)));
        }
        if (log.contains("host key is known for")) {
            return failure(
                    ErrorCode.SSH_HOST_KEY_UNKNOWN,
                    "the host key %s is not trusted".formatted(fingerprint),
                    trust);
        }
        // The line before the verdict has the reason, such as a revoked key.
        List<String> before = messages(log.lines().takeWhile(line -> !line.contains(UNVERIFIED)));
        return unexplained(before.isEmpty() ? UNVERIFIED : UNVERIFIED + ": " + before.getLast());
    }

    private static String fingerprint(String file, int line) {
        try {
            var key =
                    KEY.matcher(
                            Files.readAllLines(Path.of(file), StandardCharsets.ISO_8859_1)
                                    .get(line - 1));
            return key.find() ? HostKey.fingerprint(key.group(1)) : "unknown";
        } catch (IOException | IllegalArgumentException | IndexOutOfBoundsException _) {
            return "unknown";
        }
    }

    private SshException unfinished(ErrorCode code, String reason) {
        return new SshException(
                code.error(
                        problem(reason),
                        UNKNOWN,
                        Remedy.shell("%s true".formatted(login())).then(Remedy.RETRY)));
    }

    SshException failure(ErrorCode code, String reason, Remedy remedy) {
        return new SshException(code.error(problem(reason), UNCHANGED, remedy));
    }

    private String problem(String reason) {
        if (local) {
            return "cannot run a command as root on this machine: " + reason;
        }
        var name = Text.host(target.host());
        return "SSH to %s%s failed: %s"
                .formatted(name, target.port().map(port -> ":" + port).orElse(""), reason);
    }

    /// Returns the command with which an operator can try the login.
    String login() {
        if (local) {
            return "sudo -n";
        }
        return "ssh -o GlobalKnownHostsFile="
                + singleQuoted(knownHosts.toString())
                + " "
                + target.port().map(port -> "-p " + port + " ").orElse("")
                + target.identityFile()
                        .map(key -> "-i " + singleQuoted(key.toString()) + " ")
                        .orElse("")
                + target.user().map(user -> user + "@").orElse("")
                + target.host();
    }

    private static String lastWords(String log) {
        List<String> messages = messages(log.lines());
        if (messages.isEmpty()) {
            return "the command exited without a message";
        }
        String before = messages.size() > 1 ? messages.get(messages.size() - 2) : "";
        if (CAUSE_BEFORE_LAST.matcher(before).find()) {
            return before + "; " + messages.getLast();
        }
        return messages.getLast();
    }

    private static List<String> messages(Stream<String> log) {
        return log.map(String::strip)
                .filter(line ->
                        !line.isEmpty()
                                && !line.matches(
                                        "(debug\\d:|Transferred:|Bytes per second:|Authenticated"
                                                + " to) .*|"
                                                + SshConnection.LOGGED_IN))
                .map(line ->
                        Text.printable(line.replaceFirst("^ssh: ", "").replaceFirst("\\.$", "")))
                .toList();
    }
}
