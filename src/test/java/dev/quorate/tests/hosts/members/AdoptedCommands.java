package dev.quorate.tests.hosts.members;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;
import dev.quorate.tests.support.RunningCommand;
import dev.quorate.tests.support.hosts.TestHost;

import org.awaitility.core.ConditionFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

/// Runs the commands for the adopted cluster `prod`.
record AdoptedCommands(Quorate quorate) {
    static final Duration DEADLINE = Duration.ofMinutes(5);

    static ConditionFactory until(String what) {
        return await(what).atMost(DEADLINE).pollInterval(Duration.ofMillis(500)).pollInSameThread();
    }

    static RecordingWriter writeTo(List<TestHost> nodes, ClientCredentials credentials) {
        return RecordingWriter.to(
                nodes.stream().map(node -> new Endpoint(node.address(), 2379)).toList(),
                credentials);
    }

    /// Also prints the command and its output, which the guide quotes.
    CommandRun run(String command) {
        CommandRun run = quorate.run((command + " -c prod").split(" "));
        System.out.printf("$ quorate %s -c prod%n%s%s%n", command, run.err(), run.out());
        return run;
    }

    /// Starts the command in a process of its own, and kills it once it has printed a text.
    void killAfter(String text, String command) throws IOException {
        RunningCommand running = quorate.start((command + " -c prod").split(" "));
        assertThat(running.awaitCondition(() -> running.errors().contains(text)))
                .as(running.errors())
                .isTrue();
        running.kill();
    }

    RunningCommand startDaemon() throws IOException {
        return quorate.start("daemon", "run", "--listen", "127.0.0.1:0");
    }

    static void awaitLog(RunningCommand daemon, String text) throws IOException {
        try {
            until(text).until(() -> (daemon.errors() + daemon.output()).contains(text));
        } finally {
            System.out.println(daemon.errors() + daemon.output());
        }
    }

    /// Waits until this many automatic repairs have finished.
    void awaitRepairs(RunningCommand daemon, int count) throws IOException {
        var state = new StoredClusterState(quorate.stateRoot().resolve("clusters/prod"));
        try {
            until("automatic repair")
                    .until(() ->
                            state.journal().operations().stream()
                                            .filter(each ->
                                                    each.planned()
                                                            && each.intent()
                                                                    instanceof Intent.Repair
                                                            && each.succeeded())
                                            .filter(each ->
                                                    each.entries().stream()
                                                            .anyMatch(entry ->
                                                                    entry.step().orElse(null)
                                                                                    instanceof
                                                                                    PlanStep
                                                                                                    .CompareData
                                                                                            step
                                                                            && !step
                                                                                    .comparesLeader()))
                                            .count()
                                    == count);
        } finally {
            System.out.println(daemon.errors() + daemon.output());
        }
    }
}
