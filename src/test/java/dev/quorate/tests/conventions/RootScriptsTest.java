package dev.quorate.tests.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Checks that scripts and printed procedures leave etcd's files to `files.sh` and `DataProcedure`,
/// which `PlantedLinksIT` attacks.
@Tag("convention")
class RootScriptsTest {
    /// The implementation itself, and the scripts that run as etcd's account.
    private static final Set<String> EXEMPT = Set.of("files.sh", "start-guard.sh", "launch.sh");

    /// The variables with paths that only root can write to, or that are no paths. Any other
    /// variable counts as a path of etcd's account, so a new one needs a decision.
    private static final Map<String, String> SAFE_VARIABLES =
            Map.of(
                    "change.sh",
                    "state|epoch|cluster_uid|user|draft|pair|generation|drop_in|enabled|unit|unit_file|config",
                    "claim.sh",
                    "token|token_link",
                    "read.sh",
                    "config|pid",
                    "kubeadm.sh",
                    "manifests|stopped|pod|file|unpacked|path",
                    "systemd.sh",
                    "file",
                    "member.sh",
                    "pid",
                    "volume.sh",
                    "mount|bytes");

    /// The functions whose arguments are paths of root, or configuration that is only read.
    private static final Set<String> SAFE_FUNCTIONS =
            Set.of(
                    "change.sh put",
                    "change.sh key_pair",
                    "kubeadm.sh keep_copy",
                    "kubeadm.sh pack",
                    "kubeadm.sh container_logs",
                    "node.sh read_file",
                    "systemd.sh version",
                    "copy-binaries.sh ");

    private static final Pattern FILE_ACCESS =
            Pattern.compile(
                    "(?<![\\w-])(cat|cd|chgrp|chmod|chown|cp|dd|flock|head|install|ln|mkdir|mv|rm|rmdir|sed"
                        + " -i|tail|tar|tee|touch|truncate) [^|;&)]*|[<>]\"[^\"]*\"|>\\$\\S+|find"
                        + " [^|;&]* -(delete|exec)");
    private static final Pattern VARIABLE = Pattern.compile("\\$\\{?(\\w+|@)");

    private static Stream<Path> mainFiles(String suffix) {
        return Repository.MODULES.stream()
                .flatMap(module ->
                        Repository.current().files(module + "/src/main", suffix).stream());
    }

    private static List<String> directAccess(String name, String script) {
        var found = new ArrayList<String>();
        var safe = SAFE_VARIABLES.getOrDefault(name, "");
        var function = "";
        for (var line : script.lines().toList()) {
            if (line.matches("\\w+\\(\\) [{(]|[})]")) {
                function = line.replaceAll("\\W", "");
            }
            if (line.strip().startsWith("#") || SAFE_FUNCTIONS.contains(name + " " + function)) {
                continue;
            }
            var unguarded =
                    line.replaceAll(
                            "inside \"[^\"]+\" \\w+|-o cat|<>?\"/dev/tcp/|dd .*nofollow|head -c"
                                    + " \\S+ \\|",
                            "");
            for (var access : FILE_ACCESS.matcher(unguarded).results().toList()) {
                if (VARIABLE.matcher(access.group())
                        .results()
                        .anyMatch(variable -> !variable.group(1).matches(safe))) {
                    found.add(name + ": " + line.strip());
                }
            }
        }
        return found;
    }

    @Test
    void scriptsReachTheDataOnlyThroughTheSharedFunctions() {
        var scripts =
                mainFiles(".sh")
                        .filter(file -> !EXEMPT.contains(file.getFileName().toString()))
                        .toList();

        assertThat(scripts).anyMatch(file -> file.endsWith("volume.sh"));
        assertThat(
                        scripts.stream()
                                .flatMap(file ->
                                        directAccess(
                                                file.getFileName().toString(),
                                                Repository.read(file))
                                                .stream()))
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "sed -i s/a/b/ \"$data/x\"",
                "find \"$data/\" -delete",
                "echo >$data/x",
                "chown etcd \"$directory\"",
                "echo >\"${data}/mark\"",
                "[ -L \"$1\" ] || mv \"$1\" x"
            })
    void reportsDirectAccessInAnAddedScript(String line) {
        assertThat(directAccess("new.sh", line)).hasSize(1);
    }

    @Test
    void onlyDataProcedurePrintsCommandsThatReplaceAMember() {
        var replaces =
                Pattern.compile(
                        "\\$\\{?(DATA|WAL)}?\"?/\\w|chown .*--reference|\\bmv .*\\bmember\\b");

        assertThat(
                        Stream.concat(mainFiles(".java"), mainFiles(".jte"))
                                .filter(file -> replaces.matcher(Repository.read(file)).find())
                                .map(file -> file.getFileName().toString()))
                .containsExactly("DataProcedure.java");
    }
}
