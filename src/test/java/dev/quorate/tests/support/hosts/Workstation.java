package dev.quorate.tests.support.hosts;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.manager.release.Machine;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.TestCache;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/// Runs bash command lines on this machine, in one directory, with `helm` and `kubectl` on the
/// path. The variable `CHART` names the chart.
public final class Workstation {
    public static final Path CHART = Script.ROOT.resolve("cli/dist/src/helm/quorate");

    private final Path directory;
    private final Map<String, String> variables;

    private Workstation(Path directory, Map<String, String> variables) {
        this.directory = directory;
        this.variables = Map.copyOf(variables);
    }

    /// Downloads the tools on first use. Skips the test if this machine cannot.
    public static Workstation in(Path directory) {
        assumeTrue(
                Machine.current().program("micromamba").isPresent(),
                "Helm tests need micromamba, which downloads Helm from conda-forge");
        var tools = new Script(PodCluster.SCRIPT, Map.of()).succeed("tools").out().strip();
        return new Workstation(
                directory,
                Map.of(
                        "PATH", tools + ":" + System.getenv("PATH"),
                        "CHART", CHART.toString(),
                        "KUBECONFIG", directory.resolve("admin.conf").toString(),
                        "KUBECACHEDIR", directory.resolve("kube-cache").toString(),
                        "HELM_CACHE_HOME", directory.resolve("helm").toString(),
                        "HELM_CONFIG_HOME", directory.resolve("helm").toString(),
                        "HELM_DATA_HOME", directory.resolve("helm").toString()));
    }

    /// Returns a shell with Ansible, and with a copy of Quorate's role in `roles`. Installs Ansible
    /// on first use, and skips the test if this machine cannot.
    public static Workstation withAnsible(Path directory) throws IOException, InterruptedException {
        var controller =
                new Workstation(
                        directory,
                        Map.of(
                                "PATH",
                                TestCache.program("ansible/install") + ":" + System.getenv("PATH"),
                                "ANSIBLE_HOME",
                                directory.resolve(".ansible").toString(),
                                "LC_ALL",
                                "C.UTF-8",
                                "ROLES",
                                Script.ROOT.resolve("cli/dist/src/ansible").toString()));
        controller.succeed("cp -r \"$ROLES\" roles");
        return controller;
    }

    /// Returns a shell without Helm and kubectl.
    public static Workstation withoutTools(Path directory) {
        return new Workstation(directory, Map.of());
    }

    /// Returns a workstation that has further variables. A `PATH` is searched first.
    public Workstation with(Map<String, String> more) {
        var all = new HashMap<>(variables);
        more.forEach((name, value) ->
                all.merge(
                        name,
                        value,
                        (old, given) -> name.equals("PATH") ? given + ":" + old : given));
        return new Workstation(directory, all);
    }

    public Path directory() {
        return directory;
    }

    public CommandRun run(String command) {
        return new Script("/bin/bash", variables)
                .run(
                        Path.of("/dev/null"),
                        "-eo",
                        "pipefail",
                        "-c",
                        "cd \"$0\"; " + command,
                        directory.toString());
    }

    /// Runs a command, asserts that it succeeds, and returns its stripped standard output.
    public String succeed(String command) {
        return run(command).expect(0).out().strip();
    }
}
