package dev.quorate.tests.local.kubernetes;

import static dev.quorate.tests.local.kubernetes.KubeRevertIT.configMap;
import static dev.quorate.tests.local.kubernetes.KubeRevertIT.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.local.installation.Guide;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.hosts.ControlPlane;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;

/// Plays the README's story on a real control plane, and compares the output.
class ReadmeRevertIT {
    private static final String STORY = "Revert a bad deployment";

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    @Test
    void printsWhatTheReadmeShows(@TempDir Path directory) throws Exception {
        try (ControlPlane plane = ControlPlane.start(directory)) {
            RevertedPlane site = RevertedPlane.start(plane, quorate, directory);
            site.create("shop", release("db.shop", "web:1"));
            site.prod().assertArchivesWrites();
            Instant before = Instant.now();
            site.apply(
                    RevertedPlane.BAD,
                    "shop",
                    release("db.staging", "web:2") + configMap("debug", "level: trace"),
                    "--server-side",
                    "--force-conflicts");
            site.patch("team", "shop", "deployment/web", "{spec: {replicas: 5}}");
            site.prod().assertArchivesWrites();

            Guide readme = Guide.read("README.md");
            String command =
                    readme.script(STORY)
                            .replace("quorate kube revert -c prod ", "")
                            .replace("now-10m", before.toString());
            CommandRun revert = site.revert((command + " --confirm prod").split(" ")).expect(0);

            assertThat(revert.out().lines()).containsAll(shownOutput(readme));
            assertThat(site.get("shop", "deployment/web").at("/spec/replicas").asInt())
                    .isEqualTo(5);
            assertThat(site.get("shop", "configmap/settings").at("/data/database").asString())
                    .isEqualTo("db.shop");
        }
    }

    private static String release(String database, String image) {
        return configMap("settings", "database: " + database)
                + deployment("web", "{name: main, image: 'shop/%s'}".formatted(image));
    }

    /// Leaves out the command and the omissions.
    private static List<String> shownOutput(Guide readme) {
        return readme.section(STORY)
                .text()
                .split("```", -1)[1]
                .lines()
                .skip(2)
                .filter(line -> !line.equals("..."))
                .toList();
    }
}
