package dev.quorate.tests.local.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.manager.apply.EndpointsHook;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Quorate;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;

/// Tests `hooks.endpointsChanged` and `tls.extraNames` on a local cluster.
class EndpointsHookIT {
    private static final Duration DEADLINE = Duration.ofMinutes(2);
    private static final String ARGUMENT = "$(id); * 'x'";

    @RegisterExtension final Quorate quorate = Quorate.forEachTest();

    private CreatedCluster cluster;
    private Path spec;
    private Path calls;
    private Path broken;

    @BeforeEach
    void createClusterAndHook() throws IOException {
        cluster = quorate.create("prod", 3, "3.6.18");
        calls = quorate.stateRoot().resolve("calls");
        broken = quorate.stateRoot().resolve("broken");
        var script =
                Files.writeString(
                        quorate.stateRoot().resolve("hook.sh"),
                        """
                        cd "$QUORATE_HOME"
                        if [ -e broken ]; then echo 'reload failed' >&2; exit 7; fi
                        echo "$QUORATE_CLUSTER $1 $QUORATE_ENDPOINTS" >>calls
                        """);
        var stored = Files.readString(cluster.directory().resolve("cluster.yaml"));
        spec =
                Files.writeString(
                        quorate.stateRoot().resolve("prod.yaml"),
                        stored.replace(
                                        "  tls:\n",
                                        "  tls:\n"
                                            + "    extraNames: [etcd.example.com, '2001:db8::1']\n")
                                + "  hooks: {endpointsChanged: [/bin/sh, %s, \"%s\"]}\n"
                                        .formatted(script, ARGUMENT));
    }

    @Test
    void removesHealthyVoterOnlyAfterHookHasAcceptedTheRemainingEndpoints() throws Exception {
        var processes = cluster.memberProcesses();
        quorate.succeed("cluster", "apply", "-c", "prod", "-f", spec.toString(), "--dry-run");
        assertThat(calls).doesNotExist();

        quorate.succeed("cluster", "apply", "-c", "prod", "-f", spec.toString(), "--yes");
        quorate.succeed("cluster", "apply", "-c", "prod", "--yes");
        var three = endpoints();
        assertThat(three).hasSize(3);
        assertThat(Files.readAllLines(calls)).containsExactly(call(three));
        assertThat(cluster.memberProcesses()).containsExactlyInAnyOrderElementsOf(processes);
        assertThat(withExtraNames("prod")).containsExactly("server", "server", "server");

        Files.createFile(broken);
        quorate.run("member", "remove", "prod-3", "-c", "prod", "--yes")
                .expectRefusal(6, "cannot remove prod-3", "exited with 7: reload failed");
        assertThat(endpoints()).isEqualTo(three);
        assertThat(conditions()).contains("HookFailing");

        Files.delete(broken);
        var removal = quorate.run("member", "remove", "prod-3", "-c", "prod", "--yes").expect(3);
        assertThat(removal.err()).containsSubsequence("hook with 2 endpoints", "Removed prod-3");
        assertThat(Files.readAllLines(calls)).containsExactly(call(three), call(endpoints()));
        assertThat(conditions()).doesNotContain("HookFailing");

        var variables =
                Map.of(EndpointsHook.CLUSTER, "prod", EndpointsHook.ENDPOINTS, three.getLast());
        var inHook = new InProcessCli(quorate.stateRoot(), InstantSource.system(), variables);
        assertThat(inHook.succeed("cluster", "endpoints").out().lines())
                .containsExactly(three.getLast());
    }

    @Test
    void daemonRepairsDespiteFailingHookAndCatchesUpLater() throws Exception {
        Files.createFile(broken);
        quorate.run("cluster", "apply", "-c", "prod", "-f", spec.toString(), "--yes").expect(3);
        var three = endpoints();
        cluster.wipe("local-2");
        assertThat(endpoints()).as("a voter that is down stays listed").isEqualTo(three);

        var _ = quorate.start("daemon", "run", "--listen", "off");
        await().atMost(DEADLINE).until(() -> cluster.hasCompletedStep("PromoteLearner", "prod-4"));
        assertThat(conditions()).contains("HookFailing");

        Files.delete(broken);
        await().atMost(DEADLINE).until(() -> !conditions().contains("HookFailing"));
        assertThat(Files.readAllLines(calls).getLast()).isEqualTo(call(endpoints()));

        var before = Files.readAllLines(calls);
        quorate.succeed("backup", "now", "-c", "prod");
        quorate.succeed(
                "restore",
                "run",
                "-c",
                "prod",
                "--latest",
                "--as",
                "copy",
                "--local",
                "1",
                "--yes");
        assertThat(quorate.stateRoot().resolve("clusters/copy/cluster.yaml"))
                .content()
                .doesNotContain("hooks", "extraNames");
        assertThat(Files.readAllLines(calls)).isEqualTo(before);
    }

    private static String call(List<String> endpoints) {
        return "prod %s %s".formatted(ARGUMENT, String.join(",", endpoints));
    }

    private List<String> endpoints() {
        return quorate.succeed("cluster", "endpoints", "prod").out().lines().toList();
    }

    private String conditions() {
        return cluster.status().path("conditions").toString();
    }

    /// Returns the kinds of the certificates that have the extra name. All must be in use.
    private List<String> withExtraNames(String name) {
        return quorate.succeed("certs", "status", "-c", name, "-o", "json")
                .json()
                .path("items")
                .valueStream()
                .filter(item -> item.path("names").toString().contains("etcd.example.com"))
                .map(item -> item.path("kind").asString())
                .toList();
    }
}
