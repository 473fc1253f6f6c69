package dev.quorate.restore.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.quorate.OperatorException;
import dev.quorate.manager.spec.local.TestPorts;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

class KubeconfigTest {

    private static final String SERVER = "https://127.0.0.1:6443";
    private static final String TOKEN = "secret-token";

    @TempDir private Path directory;

    @Test
    void takesTheTokenFromACredentialPlugin() throws Exception {
        var config =
                read(
                        SERVER,
                        "exec: {command: echo, args: ['{\"status\": {\"token\": \"%s\"}}']}"
                                .formatted(TOKEN));

        assertThat(config.token()).contains(TOKEN);
        assertThat(config.toString()).doesNotContain(TOKEN);
    }

    @Test
    void readsATokenFileAgainForARenewal() throws Exception {
        var file = Files.writeString(directory.resolve("token"), "first\n");
        var config = read(SERVER, "tokenFile: token");
        Files.writeString(file, "second\n");

        assertThat(config.token()).contains("first");
        assertThat(config.source().read().token()).contains("second");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    https://a | token: [secret-token           | invalid YAML
                    https://a | token: secret-token and more   | the token contains invalid characters
                    https://a | token: secret-token, as: admin | as is not supported
                    https://a | exec: {command: "false"}       | credential plugin false exited with code 1
                    http://a  | token: secret-token            | must be an https:// URL
                    """)
    void refusesAFileWithoutQuotingItsCredentials(String server, String user, String cause) {
        var error = catchThrowableOfType(OperatorException.class, () -> read(server, user));

        assertThat(error).hasMessageContaining(cause).hasMessageNotContaining(TOKEN).hasNoCause();
        assertThat(error.failure().exitCode()).isEqualTo(2);
    }

    @Test
    void locatesTheFileAsKubectlDoesButRefusesAList() {
        var home = directory.toString();

        assertThat(Kubeconfig.locate(Map.of("HOME", home)))
                .contains(directory.resolve(".kube/config"));
        assertThat(Kubeconfig.locate(Map.of("HOME", home, "KUBECONFIG", "/a")))
                .contains(Path.of("/a"));
        assertThat(Kubeconfig.locate(Map.of("HOME", home, "KUBERNETES_SERVICE_HOST", "a")))
                .isEmpty();
        assertThatThrownBy(() -> Kubeconfig.locate(Map.of("KUBECONFIG", "/a:/b")))
                .hasMessageContaining("lists several files");
    }

    @Test
    void namesARefusedConnection() throws Exception {
        try (var api = new KubeClient(read("https://127.0.0.1:" + TestPorts.free(), ""))) {
            var error = catchThrowableOfType(OperatorException.class, api::clusterUid);

            assertThat(error)
                    .hasMessageContainingAll("cannot use the API server", "connection refused");
            assertThat(error.failure().exitCode()).isOne();
        }
    }

    private Kubeconfig read(String server, String user) throws Exception {
        var text =
                """
                current-context: test
                contexts: [{name: test, context: {cluster: test, user: admin}}]
                clusters: [{name: test, cluster: {server: "%s"}}]
                users: [{name: admin, user: {%s}}]
                """
                        .formatted(server, user);
        return Kubeconfig.read(
                Files.writeString(directory.resolve("config"), text), Optional.empty());
    }
}
