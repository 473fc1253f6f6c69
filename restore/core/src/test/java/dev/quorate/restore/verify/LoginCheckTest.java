package dev.quorate.restore.verify;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.snapshot.AuthState;
import dev.quorate.backup.snapshot.SnapshotBuilder;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.certs.CertificateAuthority;
import dev.quorate.certs.CertificateRequest;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedAccess.ClientCertificate;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.manager.spec.AdoptedAccess.Login;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

class LoginCheckTest {
    /// The hash of `allmine` in the tests of Go's bcrypt package, which etcd uses.
    private static final String HASH =
            "$2a$10$XajjQvNhvvRt5GSeFk1xFeyqRrsxkhBkUiQeg0dt.wU1qD4aFDcga";

    @TempDir private Path directory;

    private final SnapshotBuilder snapshot =
            SnapshotBuilder.empty().record("auth", "authEnabled", new byte[] {1});

    @Test
    void acceptsThePasswordInTheFirstLineOfTheFile() throws IOException {
        addUser("root", HASH, "root");

        assertThat(withLogin("root", "allmine\nignored\n").fault(users())).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "root, generated, has another password for user root, /password",
        "backup, allmine, has no user backup, the user root",
        "app, allmine, does not grant the role root to user app, the user root",
        "tls, '', has no password for user tls, the common name tls",
        "damaged, allmine, has another password for user damaged, /password"
    })
    void namesTheCauseOfARejectedLogin(String user, String password, String cause, String remedy)
            throws IOException {
        addUser("root", HASH, "root");
        addUser("app", HASH, "reader");
        addUser("tls", "", "root");
        addUser("damaged", "$2a$10$short", "root");

        Refuse fault = withLogin(user, password).fault(users()).orElseThrow();

        assertThat(fault.problem()).endsWith(cause);
        assertThat(fault.remedy().text()).contains(remedy);
        assertThat(fault + " " + users()).doesNotContain("allmine", "generated", "$2a$");
    }

    @Test
    void takesTheUserFromTheCertificateIfThereIsNoLogin() throws Exception {
        addUser("admin", "", "root");
        addUser("app", "", "reader");

        assertThat(withCertificate("admin").fault(users())).isEmpty();
        assertThat(withCertificate("app").fault(users()).orElseThrow().problem())
                .contains("does not grant the role root to user app (the common name");
        assertThat(withCertificate("node-1").fault(users()).orElseThrow().problem())
                .contains("has no user node-1 (the common name");
    }

    @Test
    void needsAUserOnlyIfAuthenticationIsEnabled() throws IOException {
        addUser("root", HASH, "root");
        LoginCheck anonymous = check(Optional.empty(), Optional.empty());
        assertThat(anonymous.fault(users()).orElseThrow().problem())
                .contains("the spec has no user");

        snapshot.record("auth", "authEnabled", new byte[1]);

        assertThat(anonymous.fault(users())).isEmpty();
        assertThat(withLogin("root", "generated").fault(users())).isEmpty();
    }

    @Test
    void reportsAnUnreadablePasswordAsAFault() throws IOException {
        addUser("root", HASH, "root");
        LoginCheck check = withLogin("root", "allmine");
        Files.delete(directory.resolve("password"));

        assertThat(check.fault(users()).orElseThrow().problem())
                .contains("cannot read the password file");
    }

    @Test
    void namesTheFirstTenUsers() throws IOException {
        for (char name = 'a'; name <= 'l'; name++) {
            addUser(String.valueOf(name), HASH, "reader");
        }

        assertThat(LoginCheck.describeUsers(users()))
                .endsWith(": a, b, c, d, e, f, g, h, i, j and 2 more.");
    }

    /// Encodes `authpb.User`, whose first three fields are strings.
    private void addUser(String name, String hash, String role) {
        var message = new ByteArrayOutputStream();
        int field = 1;
        for (String value : List.of(name, hash, role)) {
            message.write(field++ << 3 | 2);
            message.write(value.length());
            message.writeBytes(SnapshotBuilder.utf8(value));
        }
        snapshot.record("authUsers", name, message.toByteArray());
    }

    private AuthState users() throws IOException {
        Path own = Files.createTempDirectory(directory, "snapshot");
        try (var file = SnapshotFile.open(snapshot.build().write(own))) {
            return file.auth();
        }
    }

    private LoginCheck withLogin(String user, String password) throws IOException {
        Path file = Files.writeString(directory.resolve("password"), password);
        return check(Optional.empty(), Optional.of(new Login(user, file)));
    }

    private LoginCheck withCertificate(String commonName) throws Exception {
        Duration validity = Duration.ofDays(1);
        var ca = CertificateAuthority.create("test", "ca", validity.multipliedBy(2), Instant.now());
        byte[] encoded =
                ca.issue(new CertificateRequest(commonName, List.of(), validity), Instant.now())
                        .certificate()
                        .getEncoded();
        Path file =
                Files.writeString(
                        directory.resolve("client.pem"),
                        "-----BEGIN CERTIFICATE-----\n%s\n-----END CERTIFICATE-----\n"
                                .formatted(Base64.getEncoder().encodeToString(encoded)));
        var client = new ClientCertificate(file, file);
        return check(Optional.of(client), Optional.empty());
    }

    private static LoginCheck check(Optional<ClientCertificate> client, Optional<Login> login) {
        List<URI> endpoints = List.of(URI.create("https://192.0.2.1:2379"));
        return new LoginCheck(
                "prod",
                new AdoptedAccess(
                        endpoints, Optional.empty(), client, login, InstallationKind.SYSTEMD));
    }
}
