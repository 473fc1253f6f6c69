package dev.quorate.app.doctor;

import dev.quorate.OperatorException;
import dev.quorate.manager.release.install.EtcdReleases;
import dev.quorate.manager.spec.local.PortChooser;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;

/// Looks at everything that clusters on this machine need. Changes nothing that stays.
///
/// @param home where the manager keeps its things; need not exist
/// @param path the `PATH` that members are started with
public record Doctor(
        Path home, String path, EtcdReleases releases, PortChooser ports, InstantSource clock) {
    /// What the start guard of members runs.
    private static final List<String> PROGRAMS =
            List.of(
                    "sh",
                    "setsid",
                    "flock",
                    "sha256sum",
                    "grep",
                    "sed",
                    "sync",
                    "mv",
                    "mkdir",
                    "dirname");

    private static final int MEMBERS_MAX = 7;
    private static final Path PROCESS_LIMITS = Path.of("/proc/self/limits");

    public List<CheckResult> examine() throws IOException, InterruptedException {
        var findings = new ArrayList<CheckResult>();
        var version = Runtime.version();
        findings.add(
                Thresholds.java(
                        version.feature(),
                        "%s, %s".formatted(version, System.getProperty("java.vendor"))));
        findings.add(EtcdCheck.run(releases));
        findings.addAll(new StateDirectoryCheck(home, clock).run());
        findings.add(freePorts());
        findings.add(openFiles());
        findings.add(
                Thresholds.programs(
                        PROGRAMS, PROGRAMS.stream().filter(name -> !present(name)).toList()));
        return findings;
    }

    private CheckResult freePorts() throws IOException {
        var limit = "%d free pairs".formatted(MEMBERS_MAX);
        try {
            var pairs = ports.choose(MEMBERS_MAX, Set.of());
            return CheckResult.good(
                    "ports",
                    "%d to %d".formatted(pairs.getFirst().client(), pairs.getLast().peer()),
                    limit);
        } catch (OperatorException exhausted) {
            return new CheckResult(
                    "ports", CheckStatus.BAD, exhausted.problem(), limit, exhausted.remedy());
        }
    }

    private static CheckResult openFiles() throws IOException {
        var soft = OpenFileLimit.in(Files.readAllLines(PROCESS_LIMITS));
        return soft.isPresent()
                ? Thresholds.openFiles(soft.getAsLong())
                : new CheckResult(
                        "open files",
                        CheckStatus.WARNING,
                        "not told by " + PROCESS_LIMITS,
                        "",
                        "ulimit -n shows it");
    }

    private boolean present(String program) {
        return Arrays.stream(path.split(":", -1))
                .filter(directory -> !directory.isEmpty())
                .anyMatch(directory -> Files.isExecutable(Path.of(directory, program)));
    }
}
