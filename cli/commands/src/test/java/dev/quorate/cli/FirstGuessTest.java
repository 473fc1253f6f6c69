package dev.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.RemedyStep;
import dev.quorate.cli.command.Environment;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import picocli.CommandLine.Model.CommandSpec;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/// The commands that a new user tries first work, or lead to the right command.
class FirstGuessTest {
    private static final CommandSpec ROOT = Commands.tree(Environment.ofProcess()).getCommandSpec();

    @TempDir Path directory;
    private Shell shell;

    @BeforeEach
    void createShell() {
        shell = new Shell(directory.resolve("home"));
    }

    @Test
    void statusShowsTheOnlyClusterOrListsAll() throws IOException {
        shell.register("dev");
        Shell.Result full = run("cluster status");
        assertThat(full.exit()).isNotZero();
        assertThat(run("status").expect(full.exit()).out()).startsWith("Cluster    dev ");

        shell.register("prod");
        assertThat(run("status").expect(full.exit()).out()).isEqualTo(run("cluster list").out());
        assertThat(run("status prod").out()).startsWith("Cluster    prod ");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "status",
                "cluster list",
                "cluster status -c prod",
                "backup now",
                "backup list -c prod",
                "restore plan --latest"
            })
    void emptyStateSuggestsAdoptionFirst(String line) {
        assertThat(run(line).err())
                .containsPattern("(?m)^next:  quorate cluster adopt -c NAME --discover");
    }

    @Test
    void storeTakesAPathButNoBareNameThatCouldBeABucket() throws IOException {
        Path store = Files.createDirectory(directory.resolve("backups"));
        Path relative = Path.of("").toAbsolutePath().relativize(store);

        for (String path : List.of(store + "/", relative.toString())) {
            run("backup list -c dev --store " + path)
                    .expectRefusal(5, "--store file://" + store + " ");
        }
        run("backup list -c dev --store etcd-backups").expectRefusal(2, "s3://bucket/prefix");
    }

    /// Returns the first example of each command that has a dry run and needs `-c` for a real one.
    static Stream<String> changes() {
        return CommandReference.pages(ROOT)
                .filter(page -> HelpLayout.requiresCluster(page.command()))
                .filter(page -> page.command().findOption("--dry-run") != null)
                .map(page ->
                        page.examples()
                                .getFirst()
                                .replaceAll("^quorate | +#.*", "")
                                .replaceAll("'[^']*'", "text")
                                .replaceAll(" -c \\S+| --confirm \\S*| (prod|dev)$", ""));
    }

    @ParameterizedTest
    @MethodSource("changes")
    void onlyTheDryRunOfAChangeDefaultsToTheOnlyCluster(String line) throws IOException {
        run(line + " --dry-run").expectRefusal(5, "no clusters found");

        shell.register("dev");
        run(line + " --yes").expectRefusal(2, "Missing required option: -c");

        shell.register("prod");
        run(line + " --dry-run").expectRefusal(2, "there are several: dev, prod");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "backup prune --dry-run",
                "cluster destroy --dry-run",
                "restore plan --latest --in-place",
                "backup now"
            })
    void harmlessRunSelectsTheOnlyCluster(String line) throws IOException {
        shell.register("dev");

        Shell.Result named = run(line + " -c dev");
        Shell.Result unnamed = run(line);

        assertThat(unnamed.exit()).as(unnamed.err()).isEqualTo(named.exit()).isNotEqualTo(2);
        assertThat(unnamed.out()).isEqualTo(named.out());
    }

    @Test
    void restoreInPlaceNeedsTheName() throws IOException {
        shell.register("dev");

        run("restore run --latest --in-place --confirm dev")
                .expectRefusal(2, "Missing required option: -c");
    }

    @ParameterizedTest
    @CsvSource({
        "init, cluster adopt -c NAME --discover",
        "snapshots, backup list",
        "backup, backup now",
        "backup restore -c prod, restore plan --latest",
        "cluster get prod, cluster spec",
        "-v forget, backup prune --dry-run"
    })
    void habitGetsOurCommand(String habit, String ours) {
        run(habit).expectRefusal(2, "next:  quorate " + ours);
    }

    static Set<String> habits() {
        return CommandGuess.HABITS.keySet();
    }

    @ParameterizedTest
    @MethodSource("habits")
    void habitIsNoCommandAndLeadsToNoDestructiveRun(String habit) {
        RemedyStep ours = Objects.requireNonNull(CommandGuess.HABITS.get(habit)).steps().getFirst();
        run(habit).expectRefusal(2, "next:  " + ours.text());

        CommandSpec command = ROOT;
        for (String word : ours.command().orElseThrow().split(" ")) {
            command = Objects.requireNonNull(command.subcommands().get(word)).getCommandSpec();
        }
        if (!ours.arguments().contains("--dry-run")) {
            assertThat(CommandGuess.forTypo(command.parent(), command.name())).contains(command);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "cluster destory",
                "cluster delete",
                "cluster forgt",
                "backup prun",
                "member remve",
                "member stpo",
                "member quarantine prge",
                "restore rnu",
                "restore und",
                "dr recover-qourum"
            })
    void typoNeverSuggestsADestructiveCommand(String line) {
        String group = line.substring(0, line.lastIndexOf(' '));

        assertThat(run(line).expect(2).err().lines())
                .containsExactly(
                        "error: unknown command 'quorate %s'".formatted(line),
                        "       Nothing was attempted.",
                        "next:  quorate %s --help".formatted(group));
    }

    @ParameterizedTest
    @CsvSource({"stauts, status", "cluster adpot, cluster adopt", "backup lsit, backup list"})
    void typoSuggestsAHarmlessCommand(String typo, String meant) {
        run(typo).expectRefusal(2, "Did you mean: quorate " + meant + "\n");
    }

    @Test
    void specIsPrintedAsStoredAndReplacesOnlyAnEarlierSpec() throws IOException {
        shell.register("dev");
        Path file = directory.resolve("dev.yaml");
        String stored = Files.readString(shell.stateRoot().resolve("clusters/dev/cluster.yaml"));

        assertThat(run("cluster spec").expect(0)).isEqualTo(new Shell.Result(0, stored, ""));
        run("cluster spec --to-file " + file).expect(0);
        Files.writeString(file, stored + "# edited");
        run("cluster spec --to-file " + file).expect(0);
        assertThat(file).hasContent(stored);
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-------");

        Files.writeString(file, "a key");
        run("cluster spec --to-file " + file).expectRefusal(2, "already exists");
        assertThat(file).hasContent("a key");
    }

    @Test
    void specKeepsItsHookAndWarnsOfSecrets() throws IOException {
        shell.register("dev");
        Path stored = shell.stateRoot().resolve("clusters/dev/cluster.yaml");
        Files.writeString(
                stored,
                Files.readString(stored) + "  hooks: {endpointsChanged: [/bin/true, s3cret]}\n");

        Shell.Result printed = run("cluster spec").expect(0);

        assertThat(printed.out()).contains("s3cret");
        assertThat(printed.err())
                .contains("check its arguments for secrets")
                .doesNotContain("s3cret");
    }

    private Shell.Result run(String line) {
        return shell.run(line.split(" +"));
    }
}
