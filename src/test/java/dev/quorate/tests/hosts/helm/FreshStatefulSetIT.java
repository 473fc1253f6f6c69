package dev.quorate.tests.hosts.helm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.local.installation.Guide;
import dev.quorate.tests.local.installation.PageReader;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.hosts.EtcdStatefulSet;
import dev.quorate.tests.support.hosts.EtcdStatefulSet.Option;
import dev.quorate.tests.support.hosts.HelmRelease;
import dev.quorate.tests.support.hosts.PodCluster;
import dev.quorate.tests.support.hosts.Workstation;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Follows the guide that restores a lost StatefulSet into a fresh one. The new one has another
/// namespace, another name and a generated password, which the probes of its pods read too.
@SuppressWarnings("NullAway.Init") // The steps of a test set the fields.
class FreshStatefulSetIT {
    private static final String RESTORE =
            "quorate restore run -c new --in-place --from-cluster prod --recovery-kit prod.kit";

    @TempDir private Path directory;
    @AutoClose private PodCluster kubernetes;

    private String oldPassword;
    private long firstRevision;

    private EtcdStatefulSet etcd;
    private HelmRelease release;
    private Workstation shell;

    @Test
    void restoresALostStatefulSetOnceQuorateHasItsPassword() throws Exception {
        kubernetes = PodCluster.start(directory);
        backUpAndLoseTheOldInstallation();
        installAgain();
        Guide page =
                Guide.read("docs/guide/fresh-installation.md")
                        .with("shop", etcd.namespace())
                        .with("new-quorate", "prod-quorate")
                        .with("new-etcd", "etcd-root")
                        .with("etcd-root-password", "password");
        var reader = new PageReader(shell::run);

        List<String> commands = page.script("A StatefulSet").lines().toList();
        assertThat(commands).hasSize(2);
        reader.run(commands.getFirst());
        Path quoratesPassword = isRefusedBeforeAnythingStops(commands.getLast());

        Files.writeString(directory.resolve("old-password"), oldPassword);
        String restored =
                reader.run(page.section("The chart has generated a new password").scripts().get(1));

        assertThat(quoratesPassword).hasContent(oldPassword);
        assertThat(restored)
                .containsIgnoringWhitespaces(
                        "its last backup had 1 key",
                        "it had then: app, root.",
                        "endpoints of this installation (http://etcd." + etcd.namespace(),
                        "every member matches")
                .doesNotContain("warning", oldPassword, "$2a$");
        assertServes("second");
        release.awaitArchived("new", etcd.revision());

        undoWarnsOfTheGeneratedPassword();
        anotherPodResumesARestore();
    }

    private void backUpAndLoseTheOldInstallation() throws Exception {
        EtcdStatefulSet old = kubernetes.etcd("lost", Option.PASSWORD);
        oldPassword = Files.readString(passwordFile(old));
        old.etcdctl("user", "add", "app:secret");
        old.etcdctl("put", "greeting", "first");
        firstRevision = old.revision();
        workstation("lost")
                .succeed(
                        """
                        quorate certs signing-key --to-file key.pem -c prod --recovery-kit prod.kit \
                          --store s3://%s/%s --s3-endpoint %s --s3-path-style
                        kubectl create secret generic signing-key -n %2$s --from-file=key.pem
                        rm key.pem
                        """
                                .formatted(
                                        PodCluster.BUCKET,
                                        old.namespace(),
                                        kubernetes.minio().endpoint()));
        String values =
                new Guide(
                                """
                                signingKey: {existingSecret: signing-key}
                                cluster:
                                  spec:
                                    external: {statefulSet: {name: etcd}}
                                    backup: {encryption: {enabled: true, recipients: [BACKUP_RECIPIENT]}, escrow: {recipients: [ESCROW_RECIPIENT]}}
                                """)
                        .withRecipientsOf(Files.readString(directory.resolve("prod.kit")))
                        .text();
        HelmRelease lost = HelmRelease.of(kubernetes, old).with(values);
        lost.install();
        lost.awaitArchived(firstRevision);
        old.etcdctl("put", "greeting", "second");
        lost.awaitArchived(old.revision());
        kubernetes.deleteNamespaces();
    }

    private void installAgain() throws Exception {
        etcd = kubernetes.etcd("fresh", Option.NEW_PASSWORD, Option.OTHER_NAME);
        etcd.etcdctl("put", "greeting", "fresh");
        release =
                HelmRelease.of(kubernetes, etcd)
                        .encrypted()
                        .with("cluster: {name: new, spec: {external: {statefulSet: {name: kv}}}}")
                        .with("rbac: {restoreStatefulSet: true}");
        release.install();
        release.awaitArchived("new", etcd.revision());
        shell = workstation("fresh");
    }

    /// Returns the file that the remedy names.
    private Path isRefusedBeforeAnythingStops(String restore) throws Exception {
        String pods = "get pods -l app=etcd -o 'jsonpath={..uid} {..restartCount}'";
        String before = etcd.kubectl(pods);
        String problem = "has another password for user root";

        shell.run(restore + " --dry-run").expectRefusal(6, problem);
        CommandRun refused = shell.run(restore + " --confirm new");

        System.out.println(refused);
        refused.expectRefusal(6, problem);
        assertThat(etcd.kubectl(pods)).isEqualTo(before);
        assertThat(etcd.etcdctl("get", "greeting")).contains("fresh");
        etcd.assertNothingRemains();
        return Path.of(find("same password into\\s+([^\\s,]+)", refused.err()));
    }

    private void undoWarnsOfTheGeneratedPassword() {
        CommandRun undo = shell.run("quorate restore undo -c new --dry-run");

        System.out.println(undo);
        assertThat(undo.expect(0).err())
                .containsIgnoringWhitespaces(
                        "warning: Quorate could not log in",
                        "another password for user root",
                        "into the Secrets that");
    }

    private void anotherPodResumesARestore() throws Exception {
        String restore =
                RESTORE.replace("prod.kit", "/tmp/prod.kit") + " --to-revision " + firstRevision;
        copyKitToThePod();
        // The restore waits for this pod to disappear.
        etcd.kubectl("patch pod kv-0 -p '{\"metadata\":{\"finalizers\":[\"example.com/hold\"]}}'");
        var killed = CompletableFuture.supplyAsync(() -> inPod(restore + " --confirm new"));
        try {
            etcd.kubectl("wait statefulset kv --for 'jsonpath={.spec.replicas}=0' --timeout 4m");
            release.replacePod();
        } finally {
            etcd.kubectl("patch pod kv-0 -p '{\"metadata\":{\"finalizers\":null}}'");
        }
        assertThat(killed.get().exitCode()).isNotZero();

        CommandRun status = inPod("quorate cluster status -c new");
        String resume =
                find("(quorate restore run .*?)\\s+# resume it", status.out() + status.err())
                        + " --confirm new";
        copyKitToThePod();
        CommandRun resumed = inPod(resume.replace("FILE", "/tmp/prod.kit"));

        System.out.println(resumed);
        assertThat(resumed.expect(0).err()).contains("every member matches");
        assertServes("first");
        String newest =
                inPod("quorate backup list -c new -o json")
                        .expect(0)
                        .json()
                        .findValuesAsString("id")
                        .stream()
                        .filter(id -> id.matches("\\d{8}T.*"))
                        .max(String::compareTo)
                        .orElseThrow();
        assertThat(inPod("quorate backup show -c new --manifest " + newest).expect(0).words())
                .contains("from cluster prod at revision " + firstRevision);
    }

    private void assertServes(String greeting) throws Exception {
        Files.writeString(passwordFile(etcd), oldPassword);
        assertThat(etcd.etcdctl("get", "greeting")).contains(greeting);
        assertThat(
                        etcd.kubectl(
                                "get pods -l app=etcd -o"
                                        + " 'jsonpath={..containerStatuses[0].ready}'"))
                .isEqualTo("true true true");
        etcd.assertNothingRemains();
    }

    private void copyKitToThePod() {
        etcd.kubectl(
                "exec -i deploy/prod-quorate -- sh -c 'umask 077; cat >/tmp/prod.kit' <prod.kit");
    }

    private CommandRun inPod(String command) {
        return shell.run(
                "kubectl exec -n %s deploy/prod-quorate -- %s"
                        .formatted(etcd.namespace(), command));
    }

    /// Returns a shell that has Quorate, with a state directory of this name.
    private Workstation workstation(String state) {
        return kubernetes
                .workstation()
                .with(
                        Map.of(
                                "PATH",
                                Quorate.binDirectory().toString(),
                                "QUORATE_HOME",
                                directory.resolve(state).toString()));
    }

    private static Path passwordFile(EtcdStatefulSet etcd) {
        return etcd.credentials().login().orElseThrow().passwordFile();
    }

    private static String find(String pattern, String text) {
        Matcher found = Pattern.compile(pattern).matcher(text);
        assertThat(found.find()).as(text).isTrue();
        return found.group(1);
    }
}
