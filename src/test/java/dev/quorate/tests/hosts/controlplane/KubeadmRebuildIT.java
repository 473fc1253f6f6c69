package dev.quorate.tests.hosts.controlplane;

import static dev.quorate.tests.local.adoption.AdoptedEtcd.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.local.inspection.EncryptionFixture;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.hosts.KubeadmCluster;
import dev.quorate.tests.support.hosts.TestHost;
import dev.quorate.tests.support.hosts.TestHosts;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Rebuilds a kubeadm control plane with encryption at rest from the backup store alone.
public class KubeadmRebuildIT {
    private static final String PKI = "/etc/kubernetes/pki/";
    private static final String STOPPED = "/etc/kubernetes/manifests/.quorate-stopped/";
    private static final String DROP_IN = "/etc/systemd/system/kubelet.service.d/20-site.conf";
    private static final String INTRUDER = "/etc/kubernetes/manifests/intruder.yaml";
    private static final String CRON = "/etc/cron.d/intruder";
    private static final String RESTORE = "restore run -c prod --in-place --confirm prod ";

    @RegisterExtension private final Quorate lost = Quorate.offlineForEachTest();
    @RegisterExtension private final Quorate next = Quorate.offlineForEachTest();
    @TempDir private Path directory;

    @SuppressWarnings("NullAway.Init")
    private KubeadmCluster kubernetes;

    @Test
    void rebuildsAllNodesAndThenOne() throws Exception {
        var keys = EncryptionFixture.in(directory);
        var identity = " --identity " + keys.recovery();
        try (var started = KubeadmCluster.startEncrypted(2)) {
            kubernetes = started;
            var h1 = started.hosts().host(1);
            h1.succeed(
                    "mkdir -p $(dirname %1$s); printf '[Service]\\nNice=1\\n' >%1$s"
                            .formatted(DROP_IN));
            h1.succeed("systemctl daemon-reload");
            createSecret("early");
            var adopted = adopt(lost, started.hosts(), store(), "");
            assertThat(adopted.err().replaceAll("\\s+", " "))
                    .contains("there is no escrow", "keys of encrypted Secrets", "--recovery-kit");
            var early = savesFilesOnceEnabled(keys.recipient(keys.recovery()));
            var token =
                    started.kubectl(h1, "create", "token", "default", "--duration", "24h").strip();
            var admin =
                    Files.writeString(
                            directory.resolve("admin.conf"),
                            h1.succeed("cat /etc/kubernetes/admin.conf"));
            started.rotateEncryptionKey();
            createSecret("late");
            var late =
                    run(lost, "backup now -c prod -o json").expect(0).json().path("id").asString();
            assertThat(versions()).hasSize(4);
            var beforeIntrusion = Instant.now();
            plantStaticPod(h1);
            run(lost, "backup now -c prod").expect(0);
            readsSecretsFromBeforeTheKeyRotation(early, identity);

            started.hosts().all().forEach(TestHost::kill);
            started.hosts().all().forEach(started::reinstall);
            run(
                            next,
                            "dr recover-manager --yes --store file://%s --trust %s%s"
                                    .formatted(store(), fingerprint(adopted), identity))
                    .expect(0);
            rebuildsAllNodes(late, beforeIntrusion, identity);

            h1.upload(admin, "/root/old.conf");
            var kubectl = "/opt/tools/kubectl --kubeconfig /root/old.conf ";
            assertThat(
                            h1.succeed(
                                    kubectl
                                            + "get secret early late -o"
                                            + " jsonpath={.items[*].data.name}"))
                    .isEqualTo("ZWFybHk= bGF0ZQ==");
            assertThat(
                            h1.succeed(
                                    "/opt/tools/kubectl -s https://%s:6443 --certificate-authority %sca.crt --token %s auth whoami"
                                            .formatted(h1.address(), PKI, token)))
                    .contains("system:serviceaccount:default:default");
            // The original nodes had no CNI configuration, so this status is not from the backup.
            h1.succeed(kubectl + "wait --for=condition=Ready node/h1 node/h2 --timeout 3m");
            assertThat(run(next, "cluster status prod -o wide").words())
                    .doesNotContain("control plane files");

            run(next, RESTORE + "--to-backup " + early + " --dry-run")
                    .expectRefusal(6, "--recovery-kit", "--override retired-keys");

            rebuildsOneNodeWithExpiredCertificates(RESTORE + "--to-backup " + early + identity);
        }
    }

    /// Returns a backup from before the key rotation.
    private String savesFilesOnceEnabled(String recipient) throws Exception {
        assertThat(run(lost, "cluster status prod -o wide").words())
                .contains("control plane files are not saved", "--recovery-kit");
        assertThat(versions()).isEmpty();
        run(lost, "cluster apply -c prod --yes --confirm prod --escrow-recipient " + recipient)
                .expect(0);
        assertThat(run(lost, "cluster status prod -o wide").words())
                .contains("has not read the control plane files yet");
        var daemon = lost.start("daemon", "run", "--listen", "127.0.0.1:" + TestPorts.free());
        await(
                "the daemon to save the files",
                () -> lost.run("cluster", "status", "prod", "-o", "wide").words(),
                status -> !status.contains("control plane files"));
        daemon.kill();
        var backup = run(lost, "backup now -c prod -o json").expect(0).json().path("id").asString();
        assertThat(versions()).as("unchanged files are not stored again").hasSize(2);
        return backup;
    }

    private void readsSecretsFromBeforeTheKeyRotation(String backup, String identity)
            throws Exception {
        var get = "kube get secret/early -c prod --show-secrets --to-backup " + backup;
        assertThat(run(lost, get).expect(3).err())
                .contains("aescbc key \"key1\"; add --recovery-kit FILE, --identity FILE");
        assertThat(run(lost, get + identity).expect(0).out()).contains("ZWFybHk=");
    }

    private void rebuildsAllNodes(String backup, Instant beforeIntrusion, String identity)
            throws Exception {
        var h1 = kubernetes.hosts().host(1);
        var earlier = RESTORE + "--to-backup " + backup;
        assertThat(run(next, earlier + identity).err()).contains("host trust");
        run(next, "host trust -c prod --replace h1 --replace h2 --yes").expect(0);
        assertThat(run(next, earlier).err())
                .contains("encrypted for the escrow recipient", "--identity");
        h1.succeed("hostname other");
        assertThat(run(next, earlier + identity).err())
                .contains("hostnamectl set-hostname h1", "backup export-files", "--to-node");
        h1.succeed(
                "hostname h1; mkdir -p /etc/kubernetes; echo '  certificate-authority-data:"
                        + " b3RoZXI=' >/etc/kubernetes/kubelet.conf");
        assertThat(run(next, earlier + identity).err()).contains("has joined another cluster");
        h1.succeed(
                "rm /etc/kubernetes/kubelet.conf; mkdir -p %1$s; echo foreign >%1$sca.crt"
                        .formatted(PKI));
        var listing = "find /etc/kubernetes /var/lib/etcd 2>&1 || true";
        var before = h1.succeed(listing);

        var plan = run(next, earlier + identity + " --dry-run").expect(7);

        assertThat(words(plan))
                .contains(
                        "Node h2 has no control plane",
                        "These files on node h1 differ",
                        PKI + "ca.crt",
                        INTRUDER + ": added after this point",
                        CRON + ": added after this point, outside kubeadm's directories",
                        DROP_IN + ": outside kubeadm's directories")
                .doesNotContain("expired");
        run(next, earlier + identity + " --yes")
                .expectRefusal(7, "--files-at", "--accept-file " + INTRUDER);
        assertThat(h1.succeed(listing)).isEqualTo(before);

        var clean = accepting(RESTORE + "--latest --files-at " + beforeIntrusion + identity);
        assertThat(words(run(next, clean).expect(0))).doesNotContain("Retired keys");

        h1.succeed("test ! -e %s && test ! -e %s".formatted(INTRUDER, CRON));

        assertThat(h1.succeed("cat /etc/kubernetes/quarantine-*" + PKI + "ca.crt"))
                .isEqualTo("foreign");
        assertThat(h1.succeed("stat -c %a " + PKI + "ca.key")).isEqualTo("600");
        assertThat(h1.succeed("systemctl show -p Nice kubelet")).isEqualTo("Nice=1");
        assertThat(h1.succeed("cat " + KubeadmCluster.ENCRYPTION_CONFIG)).doesNotContain("key1");
        h1.succeed("test -L /var/lib/kubelet/pki/kubelet-client-current.pem");
    }

    /// Also restores a point whose encryption key was retired.
    private void rebuildsOneNodeWithExpiredCertificates(String requested) throws Exception {
        var h1 = kubernetes.hosts().host(1);
        var h2 = kubernetes.hosts().host(2);
        expire(h2, PKI + "etcd/peer.crt", PKI + "etcd/ca");
        expire(h2, "/var/lib/kubelet/pki/kubelet-client-current.pem", PKI + "ca");
        run(next, "backup now -c prod").expect(0);
        var saved = versions();
        kubernetes.reinstall(h2);
        run(next, "host trust -c prod --replace h2 --yes").expect(0);
        run(next, "backup now -c prod");
        assertThat(versions()).as("an empty node keeps its last version").isEqualTo(saved);
        assertThat(words(run(next, "cluster status prod -o wide")))
                .contains("files of node h2: it is empty");

        var restore = accepting(requested);
        assertThat(words(run(next, restore + " --dry-run").expect(0)))
                .contains(
                        "certificates of node h2 have expired",
                        "kubeadm certs renew etcd-peer",
                        "Retired keys")
                .doesNotContain("Node h1 has no control plane");
        assertThat(run(next, restore).err())
                .contains("expired certificates", "files were written on h1, h2");
        // As after a kill in the middle of writing.
        h2.succeed("rm %setcd.yaml %ssa.key".formatted(STOPPED, PKI));
        var refused = run(next, restore);
        assertThat(refused.err()).contains("Wrote 2 files on node h2");
        var commands =
                refused.err()
                        .lines()
                        .filter(line -> line.endsWith("# on node h2"))
                        .map(line -> line.substring(line.indexOf("sudo ") + 5))
                        .distinct()
                        .toList();
        assertThat(commands).hasSize(2);
        commands.forEach(command -> h2.succeed("export PATH=$PATH:/opt/tools; " + command));
        // Quorate's copy of the client certificate is as old as the others.
        var client = next.stateRoot().resolve("clusters/prod/etcd-client.pem");
        h1.upload(client, "/root/client.pem");
        expire(h1, "/root/client.pem", PKI + "etcd/ca");
        Files.writeString(client, h1.succeed("cat /root/client.pem") + "\n");
        h1.succeed(
                "mkdir -p %1$s; mv /etc/kubernetes/manifests/*.yaml %1$s; systemctl restart kubelet"
                        .formatted(STOPPED));
        await(
                "the control plane to stop",
                () -> h1.run("kill -KILL $(pgrep '^(etcd|kube-)')").exitCode(),
                code -> code != 0);

        run(next, restore).expect(0);

        for (var node : List.of(h1, h2)) {
            assertThat(
                            kubernetes.kubectl(
                                    node, "get", "secrets", "-o", "jsonpath={.items[*].data.name}"))
                    .isEqualTo("ZWFybHk=");
        }
        assertThat(kubernetes.etcdctl(h1, "get", "/registry/secrets/default/early", "-w", "fields"))
                .contains("aescbc:v1:key1:");
        kubernetes.kubectl(h1, "wait", "--for=condition=Ready", "node/h2", "--timeout", "3m");
    }

    /// Returns a restore with the consent that its refusal prints.
    private String accepting(String restore) throws Exception {
        var refusal = run(next, restore).expect(7).err();
        return restore
                + Pattern.compile(" --accept-file /\\S+")
                        .matcher(refusal)
                        .results()
                        .map(MatchResult::group)
                        .collect(Collectors.joining());
    }

    /// The pod's mount makes Quorate save the cron file too.
    private static void plantStaticPod(TestHost node) {
        node.succeed(
                """
                mkdir -p /etc/cron.d; echo '# planted' >%2$s
                echo '{apiVersion: v1, kind: Pod, metadata: {name: intruder}, spec: {volumes: [{name: cron, hostPath: {path: %2$s}}],
                  containers: [{name: intruder, image: none, imagePullPolicy: Never, volumeMounts: [{name: cron, mountPath: /cron}]}]}}' >%1$s
                """
                        .formatted(INTRUDER, CRON));
    }

    /// Signs a certificate again with an end in the past, and keeps any key in its file.
    private static void expire(TestHost node, String file, String ca) {
        node.succeed(
                """
                set -e
                file=%1$s key=%1$s
                grep -q PRIVATE $key || key=${file%%.crt}.key
                openssl x509 -in $file -x509toreq -copy_extensions copyall -key $key |
                    openssl x509 -req -copy_extensions copyall -CA %2$s.crt -CAkey %2$s.key -days -1 >/root/expired
                sed -n '/BEGIN.*PRIVATE/,/END.*PRIVATE/p' %1$s >>/root/expired
                cat /root/expired >%1$s
                """
                        .formatted(file, ca));
    }

    /// Adopts the cluster as `prod` over SSH.
    public static CommandRun adopt(Quorate quorate, TestHosts hosts, Path store, String options)
            throws Exception {
        var logins =
                hosts.all().stream()
                        .map(host -> TestHosts.USER + "@" + host.address())
                        .collect(Collectors.joining(","));
        run(quorate, "host trust --yes --ssh " + logins).expect(0);
        return run(
                        quorate,
                        "cluster adopt prod --yes --ssh %s --ssh-key %s --store file://%s %s"
                                .formatted(logins, hosts.identityFile(), store, options))
                .expect(0);
    }

    public static String fingerprint(CommandRun adopted) {
        return adopted.out().replaceFirst("(?s).*Signing key: (\\S+).*", "$1");
    }

    private void createSecret(String name) {
        kubernetes.kubectl(
                kubernetes.hosts().host(1),
                "create",
                "secret",
                "generic",
                name,
                "--from-literal=name=" + name);
    }

    private Path store() throws IOException {
        return Files.createDirectories(directory.resolve("store"));
    }

    private List<Path> versions() throws IOException {
        try (var files = Files.walk(store())) {
            return files.filter(file -> file.toString().matches(".*/control-plane/.*json"))
                    .sorted()
                    .toList();
        }
    }

    private static String words(CommandRun run) {
        return (run.out() + run.err()).replaceAll("\\s+", " ");
    }

    /// Also prints the command and its output, which the guide quotes.
    public static CommandRun run(Quorate quorate, String command) throws Exception {
        var run = quorate.start(command.split(" ")).await(Duration.ofMinutes(30));
        System.out.printf("$ quorate %s%n%s%s%n", command, run.err(), run.out());
        return run;
    }
}
