package dev.quorate.tests.hosts.ssh;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.hosts.servers.Fleet;
import dev.quorate.tests.support.ChecklistOperator;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Quorate;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Creates a cluster with `--ssh`, without a spec file.
class SshCreationIT {
    @RegisterExtension final Quorate quorate = Quorate.forEachTest();
    @TempDir Path directory;

    @Test
    void trustsChecksCreatesAndBacksUp() throws Exception {
        Fleet fleet = Fleet.shared().reset();
        String servers =
                IntStream.rangeClosed(1, 4)
                        .mapToObj(number -> "ops@" + fleet.host(number).address())
                        .collect(Collectors.joining(","));
        String create =
                "cluster create -c prod --ssh %s --ssh-key %s --etcd-version %s --store file://%s"
                        .formatted(servers, fleet.hosts().identityFile(), Fleet.VERSION, directory);
        Path known = quorate.stateRoot().resolve("known_hosts");
        String fingerprint =
                fleet.host(4)
                        .succeed(
                                "ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub | cut -d ' ' -f"
                                        + " 2");

        String trust = "quorate host trust --ssh " + servers;
        run(create).expectRefusal(7, fingerprint, "not interactive", trust);
        run(create + " --yes").expectRefusal(15, fingerprint, trust);
        // On a terminal, --yes is no answer either.
        var onTerminal = new InProcessCli(quorate.stateRoot());
        onTerminal.confirming("prod", (create + " --yes").split(" ")).expectRefusal(15, trust);
        String adopt = "cluster adopt -c prod --yes --ssh " + servers;
        onTerminal.confirming("prod", adopt.split(" ")).expectRefusal(15, trust);
        run(create + " --dry-run --yes").expectRefusal(15, fingerprint, trust);
        assertThat(run(create + "/missing --yes").expectRefusal(11, "missing").err())
                .doesNotContain(fingerprint);
        assertThat(known).doesNotExist();

        // The spare is checked too.
        fleet.host(4).succeed("mkdir -p /var/lib/etcd/prod/member");
        onTerminal
                .confirming("prod", create.split(" "))
                .expectRefusal(
                        6,
                        "Recorded 4 host keys",
                        "h4: data directory",
                        "quorate " + create + " --save-spec prod.yaml");
        assertThat(quorate.stateRoot().resolve("clusters/prod")).doesNotExist();
        Path saved = directory.resolve("prod.yaml");
        run(create + " --save-spec " + saved).expect(0);
        run(create + " --save-spec " + saved).expectRefusal(2, "already exists");
        fleet.host(4).succeed("rm -r /var/lib/etcd/prod");

        String keys = Files.readString(known);
        List<String[]> fields = keys.lines().map(line -> line.split(" ")).toList();
        Files.writeString(known, keys.replace(fields.get(1)[2], fields.get(0)[2]));
        run(create + " --yes")
                .expectRefusal(
                        15,
                        "has changed",
                        "quorate host trust --ssh %s --replace %s"
                                .formatted(servers, fields.get(1)[0]));
        run("host trust --ssh %s --replace %s --yes".formatted(servers, fields.get(1)[0]))
                .expect(0);

        CommandRun created = run(create).expect(0);

        assertThat(created.out()).contains("created: 3/3 members healthy", "(verified: hashkv)");
        assertThat(created.err())
                .contains("Spares     h4", "Restore in place: ready", "quorate daemon install");
        assertThat(fleet.host(1).succeed("tr '\\0' ' ' </proc/$(pgrep -x etcd)/cmdline"))
                .contains("--auto-compaction-retention=12h");
        assertThat(quorate.stateRoot().resolve("clusters/prod/cluster.yaml"))
                .hasSameTextualContentAs(saved);
        run("cluster apply -c prod --no-input -f " + saved).expect(0);

        // Without its spare, the cluster gets a note, whose steps add another.
        Files.writeString(
                saved,
                Files.readString(saved)
                        .replaceFirst("(?m)^( *)- name: \"?h4\"?\n(\\1  .*\n)*", ""));
        run("cluster apply -c prod --yes -f " + saved).expect(0);
        Map<String, String> spare = Map.of("NAME", "h5", "ADDRESS", fleet.host(5).address());
        new ChecklistOperator(quorate, directory, spare, _ -> false).follow("spare host");
    }

    private CommandRun run(String command) {
        return quorate.run(command.split(" "));
    }
}
