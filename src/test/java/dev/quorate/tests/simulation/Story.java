package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.simulation.Violation;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.codec.SpecWriter;
import dev.quorate.tests.local.gameday.GameDay;
import dev.quorate.tests.local.gameday.Manager;
import dev.quorate.tests.local.gameday.Scenario;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Directories;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;

/// A model cluster with a backup and later writes, on which a test runs commands.
final class Story {
    final Deployment deployment;
    final GameDay day;

    /// The steps and assertions of a test.
    interface Script {
        void play(Story story) throws Exception;
    }

    Story(Deployment deployment, GameDay day) {
        this.deployment = deployment;
        this.day = day;
    }

    /// Plays a script with encrypted backups and no daemon. A failure includes the transcript.
    static void play(Script script) throws IOException {
        play(new Deployment(1), script);
    }

    static void play(Deployment deployment, Script script) throws IOException {
        try (deployment) {
            try (GameDay day = deployment.create(Scenario.setUpOnly(true, false))) {
                deployment.pass(8);
                script.play(new Story(deployment, day));
            } catch (Exception | AssertionError | Violation failed) {
                throw new AssertionError(
                        "%s\n%s".formatted(deployment.manager.transcript(), failed), failed);
            }
        }
    }

    /// Plays a script on a cluster that Quorate has adopted.
    static void playAdopted(InstallationKind kind, Script script) throws IOException {
        play(Deployment.installed(1, kind), script);
    }

    /// Plays a script on servers.
    static void playOnServers(Script script) throws IOException {
        playOnServers(1, 5, "", script);
    }

    /// Declares the hosts as servers once the cluster exists, because the check of a new server
    /// needs real SSH.
    ///
    /// @param servers how many of the first hosts are servers. Only the others can get a new
    ///   member.
    /// @param settings more keys of `spec`, as indented lines
    static void playOnServers(long seed, int servers, String settings, Script script)
            throws IOException {
        UnaryOperator<String> ownAddresses =
                yaml ->
                        yaml.replaceAll("(?<line>name: h(\\d).*?)127.0.0.1", "${line}127.0.0.$2")
                                + settings;
        play(
                new Deployment(seed, UnaryOperator.identity(), ownAddresses),
                story -> {
                    Path spec = story.spec(stored -> withServers(stored, servers));
                    Files.writeString(
                            story.deployment.home().resolve("clusters/prod/cluster.yaml"),
                            Files.readString(spec));
                    story.run("member restart prod-1 prod-2 prod-3").expect(0);
                    story.deployment.pass(31);
                    story.backUp();
                    script.play(story);
                });
    }

    private static ManagedSpec withServers(ManagedSpec spec, int servers) {
        var hosts = new ArrayList<>(spec.hosts());
        hosts.subList(0, servers).replaceAll(Story::asServer);
        return spec.withHosts(hosts);
    }

    private static HostSpec asServer(HostSpec host) {
        return new HostSpec(
                host.name(),
                host.address(),
                "",
                false,
                host.clientPort(),
                host.peerPort(),
                Path.of("/var/lib/etcd"));
    }

    /// Runs a command for the cluster, and confirms its prompts.
    CommandRun run(String command) throws IOException, InterruptedException {
        String identity =
                command.matches("(restore|dr recover-quorum)(?!.*--from-file).*")
                        ? day.identity()
                        : "";
        return day.run(List.of((command + " -c " + Deployment.CLUSTER + identity).split(" ")));
    }

    /// Takes a backup, lets the client write more, and returns the command that restores the
    /// backup.
    String backUp() throws IOException, InterruptedException {
        String id = run("backup now --wait -o json").json().path("id").asString();
        deployment.pass(3);
        return "restore run --in-place --to-backup " + id;
    }

    /// Kills a replacement as soon as the cluster record has it. The old members are still running.
    void killAtCommit(String command) throws IOException, InterruptedException {
        Path record = deployment.home().resolve("clusters/prod/record.json");
        deployment.manager.atEachStep((program, _) -> {
            if (Files.readString(record).contains("RESTORING")) {
                program.kill();
            }
        });
        run(command).expect(Manager.KILLED);
        deployment.manager.atEachStep((_, _) -> {});
    }

    /// Asserts the verdict and the reasons behind it, and returns the status.
    JsonNode expect(String health, String... reasons) throws IOException, InterruptedException {
        JsonNode status = run("cluster status -o json").json();
        List<String> found =
                status.path("conditions")
                        .valueStream()
                        .filter(each ->
                                each.path("severity").asString().matches("degraded|critical"))
                        .map(each -> each.path("reason").asString())
                        .distinct()
                        .toList();
        assertThat(found).containsExactly(reasons);
        assertThat(status.path("health").asString()).isEqualTo(health);
        return status;
    }

    /// Returns the keys that the cluster serves.
    Set<String> keys() {
        return deployment.application.present().keySet();
    }

    /// Writes a changed copy of the stored spec, and returns the file.
    Path spec(UnaryOperator<ManagedSpec> change) throws IOException {
        ManagedSpec stored =
                (ManagedSpec)
                        new SpecReader(deployment.store())
                                .readStored(deployment.home().resolve("clusters/prod/cluster.yaml"))
                                .orThrow();
        return Files.writeString(
                deployment.root.resolve("changed.yaml"), SpecWriter.yaml(change.apply(stored)));
    }

    /// Replaces the manager and its backups with a manager that has adopted the running cluster.
    void adopt() throws IOException, InterruptedException {
        deployment.manager.loseState();
        Directories.delete(deployment.store().resolve(Deployment.CLUSTER));
        String yaml =
                """
                apiVersion: quorate.dev/v1
                kind: EtcdCluster
                metadata: {name: prod}
                spec:
                  external: {endpoints: ["https://%s"]}
                  backup: {store: "file://%s"}
                """
                        .formatted(deployment.endpoint(1), deployment.store());
        deployment.adopt(deployment.manager, yaml);
        run("backup now").expect(0);
    }
}
