package dev.quorate.tests.local.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Checkout;
import dev.quorate.certs.CertificateAuthority;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.tests.support.AgeKeys;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Etcdctl;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.StoredKey;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/// Follows the guide to a company's CA, with clients that trust only the company's root.
class CompanyCaIT {
    private static final String VERSION = "3.6.18";
    private static final String NEW_KEY = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";
    private static final String MEMBERS_ADDRESS = "127.0.0.1";

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();
    @TempDir private Path directory;

    @Test
    void clientsThatTrustOnlyTheRootConnectThroughoutTheLifeOfACluster() throws Exception {
        shell(
                directory,
                "openssl req -x509 %s -days 999 -subj /CN=Company -keyout root.key -out root.crt"
                        .formatted(NEW_KEY));
        Path identity = directory.resolve("identity");
        AgeKeys.generate(identity);
        Path store = Files.createDirectory(directory.resolve("store"));
        String create =
                "cluster create prod --local 3 --etcd-version %s --store file://%s --escrow-recipient %s --ca-dir "
                        .formatted(VERSION, store, AgeKeys.recipientOf(identity));
        Path elsewhere = requestCas("192.0.2.1", 365);

        run(create + elsewhere).expectRefusal(2, "do not permit 127.0.0.1");
        assertThat(quorate.stateRoot().resolve("clusters/prod")).doesNotExist();

        Path cas = requestCas(MEMBERS_ADDRESS, 80);
        run(create + cas).expect(0);
        run(create.replace("create prod", "create twin") + cas)
                .expectRefusal(2, "cluster prod already uses these CAs");
        CreatedCluster cluster = quorate.cluster("prod", VERSION);
        Path app = issue("prod");
        assertConnects(cluster, app);
        assertRefusesSiblingCa(cluster, app);
        assertThat(run("cluster status -c prod -o json").out())
                .contains("CaExpiring", "rotate-ca start -c prod --ca-dir DIR");
        run("certs status -c prod").expect(3);
        run("backup now -c prod").expect(0);
        assertRefusesOtherNames(cluster);

        run("certs renew --all -c prod --yes").expect(0);
        cluster.wipe(CreatedCluster.each(cluster.status(), "host").get(1));
        run("member replace prod-2 -c prod --yes").expect(0);
        assertConnects(cluster, app);

        app = rotate(cluster, elsewhere);
        assertConnects(cluster, app);
        assertRefusesSiblingCa(cluster, app);

        run("backup now -c prod").expect(0);
        run("restore run -c prod --latest --in-place --confirm prod").expect(0);
        assertConnects(cluster, app);
        restoreIntoNewCluster(elsewhere);

        var recovered = new InProcessCli(directory.resolve("recovered"));
        recovered.succeed(
                "dr recover-manager -c prod --yes --store file://%s --identity %s --trust %s"
                        .formatted(
                                store, identity, StoredKey.fingerprint("file://" + store, "prod"))
                        .split(" "));
        Path later = directory.resolve("later");
        recovered.succeed("certs", "issue", "later", "-c", "prod", "--to-dir", later.toString());
        assertThat(later.resolve("ca.pem")).content().endsWith(Files.readString(root()));
    }

    /// Rotates to CAs with the same subjects, and returns a new client's files.
    private Path rotate(CreatedCluster cluster, Path elsewhere) throws Exception {
        String start = "certs rotate-ca start -c prod ";
        run(start).expectRefusal(7, "replaces your company's CAs with self-signed ones");
        run(start + "--yes --ca-dir " + elsewhere).expectRefusal(2, "do not permit 127.0.0.1");
        assertThat(cluster.directory().resolve("pki/rotation")).doesNotExist();

        assertThat(
                        run(start + "--yes --ca-dir " + requestCas(MEMBERS_ADDRESS, 365))
                                .expect(0)
                                .err())
                .contains("Imported the new CAs")
                .doesNotContain("self-signed");
        Path app = issue("prod");
        assertThat(run("certs rotate-ca finish -c prod --confirm prod").expect(0).err())
                .doesNotContain("self-signed", "will stop working");
        run("certs status -c prod").expect(0);
        return app;
    }

    private void restoreIntoNewCluster(Path elsewhere) throws Exception {
        String restore = "restore run -c prod --latest --as copy --local 1";
        run(restore).expectRefusal(7, "self-signed");
        run(restore + " --yes --ca-dir " + elsewhere).expectRefusal(2, "do not permit 127.0.0.1");
        assertThat(quorate.stateRoot().resolve("clusters/copy")).doesNotExist();

        run(restore + " --yes --ca-dir " + requestCas(MEMBERS_ADDRESS, 365)).expect(0);
        CreatedCluster copy = quorate.cluster("copy", VERSION);
        assertConnects(copy, issue("copy"));

        // Quorate 0.1.0 accepted one CA for both roles.
        Path pki = copy.directory().resolve("pki");
        CertificateAuthority.load(pki.resolve("client-ca")).save(pki.resolve("peer-ca"));
        assertThat(run("cluster status -c copy -o json").out()).contains("CaKeyShared");
        assertThat(run("certs status -c copy").expect(3).err()).contains("have the same key");
        assertConnects(copy, issue("copy"));
    }

    private void assertRefusesOtherNames(CreatedCluster cluster) throws IOException {
        Path stored = cluster.directory().resolve("cluster.yaml");
        String spec = Files.readString(stored);
        Path file = directory.resolve("prod.yaml");
        String host =
                "  hosts:\n    - {name: spare, address: 127.0.0.2, clientPort: 2379, peerPort: 2380, dataDir: %s}\n"
                        .formatted(directory.resolve("spare"));

        Files.writeString(file, spec.replace("  hosts:\n", host));
        run("cluster apply --yes -f " + file + " -c prod")
                .expectRefusal(2, "do not permit 127.0.0.2");
        Files.writeString(
                file, spec.replace("  tls:\n", "  tls:\n    extraNames: [etcd.other.test]\n"));
        run("cluster apply --yes -f " + file + " -c prod")
                .expectRefusal(2, "do not permit etcd.other.test");
        run("restore run -c prod --latest --in-place --confirm prod -f " + file)
                .expectRefusal(2, "do not permit etcd.other.test");
        assertThat(stored).hasContent(spec);
    }

    private void assertConnects(CreatedCluster cluster, Path client) throws Exception {
        var etcdctl =
                new Etcdctl(
                        cluster.programs(),
                        ClientCredentials.mutualTls(
                                root(), client.resolve("cert.pem"), client.resolve("key.pem")));
        for (Endpoint endpoint : cluster.endpoints()) {
            assertThat(etcdctl.run(endpoint, "", "put", "key", "value")).startsWith("OK");
            assertThat(getVersion(endpoint.toString(), client)).contains("etcdserver");
        }
    }

    private void assertRefusesSiblingCa(CreatedCluster cluster, Path app) throws Exception {
        Path sibling = Files.createTempDirectory(directory, "sibling");
        shell(
                sibling,
                """
                openssl req -x509 NEW_KEY -subj /CN=Sibling -CA ../root.crt -CAkey ../root.key -keyout ca.key -out ca.crt
                openssl req -x509 NEW_KEY -subj /CN=root -CA ca.crt -CAkey ca.key -keyout key.pem -out cert.pem \\
                  -config /dev/null -addext subjectAltName=IP:127.0.0.1
                openssl verify -purpose sslclient -CAfile ../root.crt -untrusted ca.crt cert.pem
                cat ca.crt >> cert.pem
                """
                        .replace("NEW_KEY", NEW_KEY));
        String clientPort = cluster.endpoints().getFirst().toString();
        String peerPort =
                Pattern.compile("peerPort: (\\d+)")
                        .matcher(Files.readString(cluster.directory().resolve("cluster.yaml")))
                        .results()
                        .map(port -> MEMBERS_ADDRESS + ":" + port.group(1))
                        .findFirst()
                        .orElseThrow();
        Path member = cluster.directory().resolve("pki/members/prod-1/peer/current");

        assertThat(getVersion(peerPort, member)).contains("etcdserver");
        assertThat(getVersion(peerPort, app)).contains("alert unknown ca");
        assertThat(getVersion(peerPort, sibling)).contains("alert unknown ca");
        assertThat(getVersion(clientPort, sibling)).contains("alert unknown ca");
    }

    /// Returns the response to an OpenSSL client, or its error.
    private String getVersion(String address, Path client) throws Exception {
        return shell(
                client,
                """
                printf 'GET /version HTTP/1.0\\r\\n\\r\\n' | timeout 60 openssl s_client -quiet -connect %s \\
                  -CAfile %s -verify_return_error -verify_ip 127.0.0.1 -cert cert.pem -cert_chain cert.pem -key key.pem || true
                """
                        .formatted(address, root()));
    }

    /// Runs the guide's commands, and signs the requests in between. The CAs permit one address,
    /// and not `localhost`.
    private Path requestCas(String address, int days) throws Exception {
        List<String> guide =
                Pattern.compile("(?s)```sh\\n(.*?)```")
                        .matcher(Files.readString(Checkout.file("docs/guide/company-ca.md")))
                        .results()
                        .map(block -> block.group(1))
                        .toList();
        Path work = Files.createTempDirectory(directory, "request");
        shell(work, guide.get(0));
        shell(
                work,
                """
                cp ../root.crt .
                echo 'nameConstraints=critical,permitted;DNS:corp.test,permitted;IP:%s/255.255.255.255' > constraints
                for name in peer-ca client-ca; do
                  openssl x509 -req -in $name.csr -CA root.crt -CAkey ../root.key -days %d \\
                    -copy_extensions copy -extfile constraints -out $name.crt
                done
                """
                        .formatted(address, days));
        shell(work, guide.get(1));
        return work.resolve("prod-cas");
    }

    private Path issue(String cluster) throws IOException {
        Path files = Files.createTempDirectory(directory, "app");
        run("certs issue app -c %s --to-dir %s".formatted(cluster, files)).expect(0);
        return files;
    }

    private Path root() {
        return directory.resolve("root.crt");
    }

    private CommandRun run(String command) {
        return quorate.run(command.split(" "));
    }

    private static String shell(Path work, String script) throws Exception {
        Process process =
                new ProcessBuilder("sh", "-ec", script)
                        .directory(work.toFile())
                        .redirectErrorStream(true)
                        .start();
        try (var output = process.inputReader()) {
            String printed = output.readAllAsString();
            assertThat(process.waitFor()).as(script + printed).isZero();
            return printed;
        }
    }
}
