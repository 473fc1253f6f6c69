package dev.quorate.cli.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.repository.WrittenRepository;
import dev.quorate.cli.Shell;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import tools.jackson.databind.JsonNode;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

class ClusterTopTest {
    private static final String WIDGETS = "/registry/example.com/widgets/";

    @TempDir private Path root;
    private WrittenRepository repository;

    @BeforeEach
    void open() throws Exception {
        repository = new WrittenRepository(root);
        repository.snapshot();
    }

    @AfterEach
    void close() {
        repository.close();
    }

    @Test
    void ranksPrefixesAndKeysWithoutValues() throws Exception {
        repository.put("/big/one", "secret".repeat(100)).commit();
        repository.put("/app/a/1", "secret").put("/app/b/\u001b[2J", "secret").commit();
        repository.delete("/app/a/1").segment();

        assertThat(rows("", "prefixes")).containsExactly("/big/ 1 0 608", "/app/ 3 1 39");
        assertThat(rows("--sort writes --limit 1", "keys")).containsExactly("/app/a/1 2 1 22");
        assertThat(rows("--prefix /app/", "prefixes"))
                .containsExactly("/app/a/ 2 1 22", "/app/b/ 1 0 17");
        Shell.Result text = run("").expect(0);
        assertThat(text.out())
                .contains("revisions 2 to 4, from 2026-01-02", "/app/b/\\x1b[2J")
                .containsPattern("94% +608 B +1 +0 +/big/\n")
                .doesNotContain("secret", "\u001b", "KIND");
        assertThat(text.err()).contains("the backups end at revision 4");
    }

    @Test
    void ranksKubernetesObjectsAndTheirFieldManagers() throws Exception {
        for (int second = 2; second <= 6; second++) {
            repository.put(WIDGETS + "shop/gear", widget("12:00:00", "12:00:0" + second)).commit();
        }
        repository.put(WIDGETS + "shop/cog", widget("12:00:07", "11:00:00")).commit();
        repository.put(WIDGETS + "lab/same-second", widget("12:00:08", "12:00:08")).commit();
        repository.put(WIDGETS + "lab/no-new-time", widget("10:00:00", "11:00:00")).commit();
        repository.put("/registry/secrets/lab/db", "k8s:enc:kms:v2:unreadable").segment();

        assertThat(writes("fieldManagers")).containsExactly("operator 5", " 3", "helm 1");
        assertThat(writes("kinds")).containsExactly("widgets.example.com 8", "secrets 1");
        assertThat(writes("namespaces")).containsExactly("shop 6", "lab 3");
        assertThat(writes("objects")).startsWith("widgets.example.com/gear in namespace shop 5");
    }

    @Test
    void coversTheHourBeforeTheLastChangeUnlessAPeriodIsGiven() throws Exception {
        for (int second = 0; second < 3700; second++) {
            repository.put("/tick", "").commit();
        }
        repository.segment();

        assertThat(run("-o json").expect(0).json().path("writes").asInt()).isEqualTo(3601);
        assertThat(rows("--revisions 2-11", "keys")).containsExactly("/tick 10 0 50");
        assertThat(rows("--until " + WrittenRepository.timeOf(3), "keys"))
                .containsExactly("/tick 2 0 10");
        assertThat(run("--since now-1m").expect(0).out()).contains("Writes  0 ");
    }

    @Test
    void warnsOfAGap() throws Exception {
        for (int segment = 0; segment < 3; segment++) {
            repository.put("/tick", "").segment();
        }
        try (var files = Files.walk(repository.directory)) {
            Files.delete(
                    files.filter(Files::isRegularFile)
                            .filter(file -> file.toString().contains("/log/"))
                            .sorted()
                            .toList()
                            .get(1));
        }

        Shell.Result result = run("").expect(3);

        assertThat(result.out()).contains("Writes  2 ");
        assertThat(result.err()).contains("the counts lack revision 3");
    }

    @Test
    void refusesOptionsThatAMembersSnapshotCannotHonor() {
        assertThat(run("--live --since now-1h").expect(2).err())
                .contains("--live cannot be used with --since");
    }

    /// The operator writes only the status.
    private static String widget(String helmTime, String operatorTime) {
        return """
        {"kind": "Widget", "metadata": {"managedFields": [
          {"manager": "helm", "time": "2026-01-02T%sZ"},
          {"manager": "operator", "subresource": "status", "time": "2026-01-02T%sZ"}]}}
        """
                .formatted(helmTime, operatorTime);
    }

    private List<String> writes(String ranking) {
        return rows("--sort writes", ranking).stream()
                .map(row -> row.replaceFirst(" \\d+ \\d+$", ""))
                .toList();
    }

    /// Returns each row's name, writes, deletions and bytes.
    private List<String> rows(String options, String ranking) {
        var rows = new ArrayList<String>();
        JsonNode report = run(options + " -o json").expect(0).json();
        for (JsonNode row : report.path("rankings").path(ranking).path("items")) {
            rows.add(
                    "%s %s %s %s"
                            .formatted(
                                    row.path("name").asString(),
                                    row.path("writes"),
                                    row.path("deletions"),
                                    row.path("bytes")));
        }
        return rows;
    }

    private Shell.Result run(String options) {
        var arguments = new ArrayList<>(List.of(("cluster top " + options).split(" +")));
        arguments.addAll(repository.options());
        return new Shell(root.resolve("home")).run(arguments.toArray(String[]::new));
    }
}
