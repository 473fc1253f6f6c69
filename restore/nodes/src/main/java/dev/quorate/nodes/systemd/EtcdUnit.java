package dev.quorate.nodes.systemd;

import dev.quorate.manager.host.ssh.AdoptedNode;
import dev.quorate.manager.host.ssh.UnitProperties;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.restore.adopted.EtcdNode;
import dev.quorate.restore.adopted.RestartTiming;
import dev.quorate.restore.adopted.ServerSettings;
import dev.quorate.restore.adopted.UnitVariables;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/// The properties of a service that runs etcd, as `describe` in `systemd.sh` prints them. Methods
/// throw [IllegalArgumentException] with the reason why the unit cannot be restored, which
/// completes "it".
///
/// Variables can hold passwords, so no message repeats them.
record EtcdUnit(UnitProperties properties) {
    private static final Pattern COMMAND =
            Pattern.compile("\\{ path=(.*?) ; argv\\[]=\\S+(.*?) ; ignore_errors=.*");

    /// The form of Red Hat's packages.
    private static final Pattern SHELL =
            Pattern.compile(" -c (?:GOMAXPROCS=\\S+ )?(?:exec )?(/\\S*/etcd)((?: [^;&|`(<>]*)?)");

    /// With these, etcd may see other files or variables than Quorate does, or something else
    /// starts and stops with it.
    private static final List<String> UNSUPPORTED =
            List.of(
                    "RootDirectory",
                    "RootImage",
                    "BindPaths",
                    "PassEnvironment",
                    "UnsetEnvironment",
                    "BoundBy",
                    "TriggeredBy");

    static EtcdUnit parse(String output) {
        return new EtcdUnit(UnitProperties.parse(output));
    }

    /// Returns an empty string for a property that is not set.
    String get(String property) {
        return properties.get(property);
    }

    static void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new IllegalArgumentException(otherwise);
        }
    }

    String user() {
        return get("User").isEmpty() ? "root" : get("User");
    }

    /// Returns the program in group 1, and its arguments in group 2.
    private MatchResult command() {
        require(get("LoadState").equals("loaded"), "is " + get("LoadState"));
        var command = COMMAND.matcher(get("ExecStart"));
        require(command.matches(), "does not have exactly one ExecStart");
        var shell = SHELL.matcher(command.group(2));
        return command.group(1).matches("(.*/)?(ba)?sh") && shell.matches() ? shell : command;
    }

    String program() {
        var program = command().group(1);
        if (!program.contains("/")) {
            require(
                    !get("Program").isEmpty(),
                    "runs %s, which is not in systemd's search path".formatted(program));
            program = get("Program");
        }
        require(
                !program.matches(".*/(docker|podman|nerdctl|ctr|runc|crun|systemd-nspawn)"),
                "starts a container with " + program);
        require(program.matches("/.*/etcd[^/]*"), "runs %s instead of etcd".formatted(program));
        return program;
    }

    /// Returns the flags and variables with which systemd would start etcd now.
    ServerSettings settings() {
        UNSUPPORTED.forEach(property -> require(get(property).isEmpty(), "has " + property));
        require(!get("DynamicUser").equals("yes"), "has DynamicUser");
        require(
                get("MissingFile").isEmpty(),
                "needs %s, which is missing".formatted(get("MissingFile")));
        UnitVariables variables = variables();
        MatchResult command = command();
        if (command.group().startsWith(" -c ")) {
            return ServerSettings.of(
                    variables.ofEtcd(), variables.expandShellCommand(command.group(2)));
        }
        return ServerSettings.of(variables.ofEtcd(), variables.expand(unjoined(command.group(2))));
    }

    private UnitVariables variables() {
        var variables = new UnitVariables();
        for (String assignment : properties.all("DefaultVariable")) {
            String[] parts = assignment.split("=", 2);
            // systemctl quotes a value that has a special character.
            if (parts.length == 2 && parts[1].matches("\\$'.*|\".*")) {
                variables.setUnknown(
                        parts[0],
                        "comes from systemd's own environment and has special characters");
            } else {
                variables.assign(assignment);
            }
        }
        properties.list("Environment").forEach(variables::assign);
        properties.all("Variables").forEach(file -> variables.readFile(AdoptedNode.decoded(file)));
        return variables;
    }

    /// Splits the arguments that `systemctl show` has unquoted and joined with single spaces. etcd
    /// takes only flags, so a word after a flag's value belongs to that value.
    private static List<String> unjoined(String text) {
        var arguments = new ArrayList<String>();
        boolean afterValue = false;
        for (String word : text.replaceFirst("^ ", "").split(" ", -1)) {
            boolean flag = ServerSettings.isFlag(word);
            if (afterValue && !flag && !word.startsWith("$")) {
                arguments.add(arguments.removeLast() + " " + word);
            } else {
                arguments.add(word);
                afterValue = flag ? word.contains("=") : !word.startsWith("$");
            }
        }
        return arguments;
    }

    /// Returns the absolute form of a path in etcd's settings.
    String absolute(String path) {
        var directory = get("WorkingDirectory").replaceFirst("^[!-]", "");
        return Path.of(directory.isEmpty() ? "/" : directory).resolve(path).normalize().toString();
    }

    /// Like [#absolute], for a path that appears in scripts and commands.
    String resolve(String path) {
        var resolved = absolute(path);
        require(resolved.matches("/[\\w@%+=:,./-]+"), "has the unusable path " + resolved);
        return resolved;
    }

    /// Returns the directories and the account of the unit's etcd. The defaults are those of
    /// `server/embed/config.go` and `server/etcdmain/etcd.go`, etcd 3.6.
    AdoptedNode.Layout layout(ServerSettings settings) {
        var data =
                resolve(
                        settings.get("data-dir")
                                .orElse(settings.get("name").orElse("default") + ".etcd"));
        var wal =
                settings.get("wal-dir")
                        .map(this::resolve)
                        .filter(path -> !path.equals(data + "/member/wal"));
        require(
                wal.filter(path ->
                                Path.of(path).startsWith(data + "/member")
                                        || Path.of(data).startsWith(path))
                        .isEmpty(),
                "has a --wal-dir that cannot be renamed");
        return new AdoptedNode.Layout(data, wal.orElse(""), user() + ":" + get("Group"));
    }

    static EtcdNode.Member member(ServerSettings settings, EtcdVersion version) {
        require(
                !settings.enabled("force-new-cluster"),
                "has --force-new-cluster, which would drop the other members");
        var name = settings.get("name").orElse("default");
        var peerUrl = settings.get("initial-advertise-peer-urls").orElse("http://localhost:2380");
        return new EtcdNode.Member(
                name,
                peerUrl,
                List.of(settings.get("initial-cluster").orElse(name + "=" + peerUrl).split(",")),
                Optional.of(settings.get("initial-cluster-token").orElse("etcd-cluster")),
                version,
                RestartTiming.of(settings));
    }
}
