package dev.quorate.tests.local.restores;

import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.InProcessCli;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;

/// A restored cluster that keeps its name also keeps its signing key, and so its recovery kit.
@Timeout(180)
class RestoreIntoAnotherStoreIT {
    @Test
    void marksTheStoreOfTheDestroyedCluster(@TempDir Path root) throws Exception {
        Path first = Files.createDirectory(root.resolve("first"));
        Path next = Files.createDirectory(root.resolve("next"));
        String kit = " --recovery-kit " + root.resolve("prod.kit");
        var manager = new InProcessCli(root.resolve("home"));
        try {
            run(
                            manager,
                            "cluster create prod --local 1 --etcd-version 3.6.18 --store file://"
                                    + first
                                    + kit)
                    .expect(0);
            run(manager, "backup now -c prod").expect(0);
            Path spec =
                    Files.writeString(
                            root.resolve("next.yaml"),
                            Files.readString(root.resolve("home/clusters/prod/cluster.yaml"))
                                    .replace(first.toString(), next.toString()));
            run(manager, "cluster destroy prod --confirm prod").expect(0);

            run(manager, "restore run --latest --as prod --yes -f " + spec + kit).expect(0);

            run(new InProcessCli(root.resolve("elsewhere")), "restore plan --latest" + kit)
                    .expectRefusal(6, "have moved", "--store file://" + next);
        } finally {
            run(manager, "cluster destroy prod --confirm prod");
        }
    }

    private static CommandRun run(InProcessCli quorate, String command) throws Exception {
        return quorate.run(command.split(" "));
    }
}
