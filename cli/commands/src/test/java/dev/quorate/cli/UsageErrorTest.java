package dev.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.json.JsonFormat;

import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import tools.jackson.core.type.TypeReference;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Invalid command lines are rejected with a remedy before anything is changed.
class UsageErrorTest {
    @TempDir Path directory;

    private Shell shell;

    @BeforeEach
    void createShell() {
        shell = new Shell(directory.resolve("home"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "cluster",
                "cluster status --wrong",
                "cluster status -o xml",
                "cluster create dev",
                "cluster create dev --local x",
                "cluster create dev --local 3 -f dev.yaml",
                "cluster create dev --local 3 --ssh a,b,c",
                "cluster create dev --local 3 --ssh-key key",
                "cluster create dev --local 3 --save-spec dev.yaml",
                "cluster create -f dev.yaml --store s3://backups",
                "cluster create --ssh a,b,c",
                "cluster scale",
                "cluster apply -c dev --timeout 5",
                "member",
                "member remove",
                "certs",
                "certs issue",
                "etcd install",
                "restore plan --as x --local 1",
                "restore plan --latest --to-revision 5 --as x --local 1",
                "restore plan --to-revision 0 --as x --local 1",
                "restore plan --to-revision 99999999999999999999 --as x --local 1",
                "restore plan --to-revision nonsense@5 --as x --local 1",
                "restore plan --to-time 2026-01-02T03:04:05 --as x --local 1",
                "restore run --latest --deleted-before now-5m --as x --local 1",
                "restore plan --latest --as ../x --local 1",
                "restore plan --latest --as x -f x.yaml --etcd-version 3.6.18",
                "completion fish",
                "no-such-noun"
            })
    void exitsWith2AndCreatesNothing(String line) {
        var result = shell.run(line.split(" "));

        assertThat(result.exit()).isEqualTo(2);
        assertThat(result.out()).isEmpty();
        assertThat(result.err())
                .startsWith("error: ")
                .contains("Nothing was attempted.", "next:  quorate")
                .doesNotContain("Error");
        assertThat(shell.stateRoot()).doesNotExist();
    }

    @Test
    void suggestsSimilarCommand() {
        assertThat(shell.run("cluster", "statsu").err())
                .contains("\n       Did you mean: quorate cluster status");
        assertThat(shell.run("clsuter").err()).contains("cluster");
    }

    @Test
    void suggestsSimilarOption() {
        assertThat(shell.run("cluster", "destroy", "--conferm", "dev").err()).contains("--confirm");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "cluster status -c nope -v",
                "cluster --verbose status -c nope",
                "-v member quarantine list -c nope"
            })
    void verbosePrintsStackTrace(String line) {
        assertThat(shell.run(line.split(" ")).err())
                .contains("next:  quorate cluster adopt", "\tat dev.quorate.");
        assertThat(shell.run("cluster", "status", "-c", "nope").err()).doesNotContain("\tat ");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "cluster apply",
                "cluster scale 5",
                "cluster leader move",
                "member add",
                "member remove dev-1",
                "member replace dev-1",
                "member promote dev-1",
                "member start",
                "member stop dev-1",
                "member restart dev-1",
                "member quarantine purge local-1 quarantine-20260101T120000Z-removed",
                "certs renew",
                "certs issue app"
            })
    void changesRequireClusterOption(String line) {
        var result = shell.run(line.split(" "));

        assertThat(result.exit()).isEqualTo(2);
        assertThat(result.err()).contains("-c NAME");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "cluster status -c nope -o json",
                "cluster env nope",
                "cluster apply -c nope --dry-run",
                "cluster history -c nope",
                "cluster destroy nope",
                "cluster scale 5 -c nope",
                "member list -c nope",
                "member add -c nope",
                "member remove dev-1 -c nope",
                "member replace dev-1 -c nope",
                "member stop dev-1 -c nope",
                "member logs dev-1 -c nope",
                "member quarantine list -c nope",
                "certs status -c nope",
                "certs renew -c nope",
                "certs issue app -c nope",
                "etcdctl -c nope -- member list"
            })
    void unknownClusterExitsWith5(String line) {
        var result = shell.run(line.split(" "));

        assertThat(result.exit()).isEqualTo(5);
        assertThat(result.err())
                .contains(
                        "cluster \"nope\" not found",
                        "Nothing was changed.",
                        "quorate dr recover-manager --recovery-kit FILE  # if the manager's state"
                                + " was lost",
                        "quorate dr recover-manager --store URL --identity FILE --trust"
                                + " FINGERPRINT");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "cluster create dev --local 3 --etcd-version 3.5.1",
                "restore run -c dev --latest --as new --local 3 --etcd-version 3.5.1"
            })
    void rejectsEtcdVersionWithDataLossBug(String line) {
        var result = shell.run(line.split(" "));

        assertThat(result.exit()).isEqualTo(2);
        assertThat(result.err()).contains("--etcd-version: a crash under load can leave");
    }

    @Test
    void createDryRunPrintsOneJsonDocument() {
        var result = shell.run("cluster create dev --local 3 --dry-run -o json".split(" "));

        assertThat(document(result.out()))
                .containsEntry("cluster", "dev")
                .containsEntry("members", List.of("local-1", "local-2", "local-3"))
                .containsEntry("end", "3/3 members healthy")
                .extractingByKey("steps")
                .asInstanceOf(InstanceOfAssertFactories.LIST)
                .hasSize(9)
                .last()
                .asString()
                .contains(
                        "record the member ID of dev-3",
                        "voters=3, healthy=3, required=2, failureTolerance=1");
    }

    @Test
    void errorIsPrintedAsJson() {
        var result = shell.run("cluster", "status", "-c", "nope", "-o", "json");

        assertThat(document(result.out()))
                .containsEntry("kind", "Error")
                .containsEntry("code", "NO_SUCH_CLUSTER")
                .containsEntry("exitCode", 5)
                .hasEntrySatisfying(
                        "remedy",
                        steps ->
                                assertThat(steps.toString())
                                        .startsWith("[{kind=quorate, command=cluster adopt,"))
                .containsKeys("message", "details");
    }

    @Test
    void jsonErrorListsEverySpecProblem() throws IOException {
        var file = directory.resolve("wrong.yaml");
        Files.writeString(
                file,
                """
                apiVersion: quorate.dev/v1
                kind: EtcdCluster
                metadata: {name: wrong}
                spec:
                  version: 3.6.18
                  members: 2
                  colour: red
                """);

        var result = shell.run("cluster", "create", "wrong", "-f", file.toString(), "-o", "json");

        assertThat(document(result.out()))
                .containsEntry("code", "SPEC_INVALID")
                .extractingByKey("details", InstanceOfAssertFactories.MAP)
                .extractingByKey("problems", InstanceOfAssertFactories.LIST)
                .hasSizeGreaterThan(1)
                .anySatisfy(problem ->
                        assertThat(problem)
                                .asInstanceOf(InstanceOfAssertFactories.MAP)
                                .containsEntry("file", file.toString())
                                .containsEntry("line", 7)
                                .containsEntry("column", 3)
                                .containsEntry("path", "spec.colour")
                                .containsKeys("message", "remedy"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "cluster status --wrong -o json",
                "cluster statsu -o json",
                "member stop dev-1 --output=json",
                "cluster scale x -c dev -ojson"
            })
    void usageErrorIsPrintedAsJson(String line) {
        var result = shell.run(line.split(" "));

        assertThat(result.exit()).isEqualTo(2);
        assertThat(document(result.out()))
                .containsEntry("kind", "Error")
                .containsEntry("code", "USAGE")
                .containsEntry("exitCode", 2)
                .containsKeys("message", "remedy", "details");
    }

    @Test
    void suggestsClusterCreateWhenNoClusterExists() {
        var result = shell.run("cluster", "status");

        assertThat(result.exit()).isEqualTo(5);
        assertThat(result.err()).contains("quorate cluster create");
    }

    @Test
    void listsNoItemsWhenNoClusterExists() {
        var result = shell.run("cluster", "list", "-o", "json");

        assertThat(result.exit()).isZero();
        assertThat(document(result.out())).containsKey("items");
    }

    private static Map<String, Object> document(String text) {
        return JsonFormat.mapper()
                .readValue(text, new TypeReference<LinkedHashMap<String, Object>>() {});
    }

    @Test
    void argumentThatBeginsWithAnAtSignIsNotAFile() throws IOException {
        var file = Files.writeString(directory.resolve("words"), "--help");

        var result = shell.run("cluster", "list", "@" + file);

        assertThat(result.exit()).isEqualTo(2);
        assertThat(result.err()).contains("@" + file);
    }
}
