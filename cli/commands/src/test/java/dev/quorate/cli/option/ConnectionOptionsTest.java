package dev.quorate.cli.option;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.app.adoption.ConnectionSettings;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedAccess.ClientCertificate;
import dev.quorate.manager.spec.AdoptedAccess.Login;
import dev.quorate.manager.spec.SshTarget;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import picocli.CommandLine;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

class ConnectionOptionsTest {
    private static final Path SAVED = Path.of("/state/password");
    private static final Map<String, String> VARIABLES =
            Map.of(
                    "ETCDCTL_ENDPOINTS", "a:2379,b:2379",
                    "ETCDCTL_CACERT", "/pki/ca.crt",
                    "ETCDCTL_CERT", "/pki/client.crt",
                    "ETCDCTL_KEY", "/pki/client.key",
                    "ETCDCTL_USER", "root:se:cret");

    private static ConnectionSettings.Resolved resolve(
            Map<String, String> variables, String... arguments) {
        return CommandLine.populateCommand(new ConnectionOptions(), arguments)
                .resolve(Optional.empty(), variables, Optional.empty(), SAVED);
    }

    private static AdoptedAccess update(AdoptedAccess earlier, String... arguments) {
        return CommandLine.populateCommand(new ConnectionOptions(), arguments)
                .resolve(Optional.empty(), Map.of(), Optional.of(earlier), SAVED)
                .spec();
    }

    @Test
    void changesOnlyTheGivenSettingsOfAnEarlierAdoption(@TempDir Path directory)
            throws IOException {
        Path file = Files.createFile(directory.resolve("credential"));
        var earlier =
                new AdoptedAccess(
                        List.of(URI.create("https://a:2379")),
                        Optional.of(file),
                        Optional.of(new ClientCertificate(file, file)),
                        Optional.of(new Login("root", file)),
                        AdoptedAccess.InstallationKind.KUBEADM,
                        List.of(AdoptedAccess.host("a", "a", Optional.of(SshTarget.of("a")))));

        assertThat(update(earlier)).isEqualTo(earlier);
        assertThat(update(earlier, "--user=root", "--endpoints=b:2379"))
                .isEqualTo(earlier.withEndpoints(List.of(URI.create("https://b:2379"))));
        assertThat(update(earlier, "--cacert=/ca", "--password-file=/password"))
                .isEqualTo(
                        earlier.withCredentials(
                                Optional.of(Path.of("/ca")),
                                earlier.client(),
                                Optional.of(new Login("root", Path.of("/password")))));
        assertThat(update(earlier, "--endpoints=http://a:2379").client()).isEmpty();
        assertThatThrownBy(() -> update(earlier, "--user=other"))
                .hasMessageContaining("no password was given for user other");
    }

    @Test
    void readsVariablesAndHidesThePassword() {
        var resolved = resolve(VARIABLES);

        assertThat(resolved.spec().endpoints())
                .map(URI::toString)
                .containsExactly("https://a:2379", "https://b:2379");
        assertThat(resolved.spec().client())
                .contains(
                        new ClientCertificate(
                                Path.of("/pki/client.crt"), Path.of("/pki/client.key")));
        assertThat(resolved.spec().login()).contains(new Login("root", SAVED));
        assertThat(resolved.password()).contains("se:cret");
        assertThat(resolved.source())
                .contains(
                        "ETCDCTL_CACERT, ETCDCTL_CERT, ETCDCTL_ENDPOINTS, ETCDCTL_KEY,"
                                + " ETCDCTL_USER");
        assertThat(resolved.toString()).doesNotContain("cret");
    }

    @Test
    void prefersFlagsAndMakesPathsAbsolute() {
        var resolved =
                resolve(
                        VARIABLES,
                        "--endpoints=c",
                        "--cacert=ca.pem",
                        "--user=backup",
                        "--password-file=./secret");

        assertThat(resolved.spec().endpoints()).containsExactly(URI.create("https://c:2379"));
        assertThat(resolved.spec().caFile()).contains(Path.of("ca.pem").toAbsolutePath());
        assertThat(resolved.spec().login())
                .contains(new Login("backup", Path.of("secret").toAbsolutePath()));
        assertThat(resolved.password()).isEmpty();
        assertThat(resolved.source()).contains("ETCDCTL_CERT, ETCDCTL_KEY");
    }

    @Test
    void doesNotUseThePasswordOfAnotherUser() {
        assertThat(
                        catchThrowableOfType(
                                OperatorException.class, () -> resolve(VARIABLES, "--user=backup")))
                .hasMessage("no password was given for user backup");
    }

    @Test
    void refusesTlsFlagsForPlainHttp() {
        assertThat(
                        catchThrowableOfType(
                                OperatorException.class,
                                () ->
                                        resolve(
                                                VARIABLES,
                                                "--endpoints=http://a:2379",
                                                "--cacert=ca.pem")))
                .hasMessageContaining("need https:// endpoints");
    }

    @Test
    void dropsTlsFilesOfTheEnvironmentForPlainHttp() {
        var resolved = resolve(VARIABLES, "--endpoints=http://a:2379");

        assertThat(resolved.spec().caFile()).isEmpty();
        assertThat(resolved.spec().client()).isEmpty();
        assertThat(resolved.notes()).singleElement().asString().contains("TLS files are not used");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    --endpoints=a:1                             | [http://a:1]
                    --endpoints=[::1]:2379,[::1]                | [http://[::1]:2379]
                    --endpoints=https://a/ --endpoints=https://b | [https://a:2379, https://b:2379]
                    --cacert=ca.crt                             | [https://127.0.0.1:2379]
                    """)
    void completesEndpoints(String arguments, String expected) {
        var resolved = resolve(Map.of(), arguments.split(" ", -1));

        assertThat(resolved.spec().endpoints()).hasToString(expected);
        assertThat(resolved.source()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    --endpoints=a --user=root:hunter2     | --user must not contain a password
                    --endpoints=https://root:hunter2@a    | must not contain a user or password
                    --endpoints=http://a,https://b        | mix http:// and https://
                    --endpoints=unix:///run/etcd.sock     | not a valid endpoint
                    --endpoints=https://a:2379/v3         | not a valid endpoint
                    --endpoints=a:70000                   | not a valid endpoint
                    --endpoints=a,                        | not a valid endpoint
                    --endpoints=a --cert=client.crt       | needs both --cert and --key
                    --endpoints=a --user=root             | no password was given
                    --endpoints=a --password-file=secret  | needs --user
                    --user=root                           | no endpoints
                    """)
    void refusesBadInputWithoutEchoingPasswords(String arguments, String problem) {
        var error =
                catchThrowableOfType(
                        OperatorException.class, () -> resolve(Map.of(), arguments.split(" ", -1)));

        assertThat(error).hasMessageContaining(problem).hasMessageNotContaining("hunter2");
        assertThat(error.failure()).isEqualTo(Failure.BAD_INPUT);
    }
}
