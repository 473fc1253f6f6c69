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
import org.junit.jupiter.params.provider.ValueSource;

import java.io.RandomAccessFile;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

class KubeconfigTest {

    private static final String SERVER = "https://127.0.0.1:6443";
    private static final String TOKEN = "secret-token";

    @TempDir private Path directory;

    @ParameterizedTest
    @ValueSource(
            strings = {
"""
{current-context: c, contexts: [{name: c, context: {cluster: k, user: u}}],
 clusters: [{name: k, cluster: {server: "https://a"}}], users: [{name: u, user: {token: t}}]}
""",
"""
{"current-context": "c", "contexts": [{"name": "c", "context": {"cluster": "k", "user": "u"}}],
\t"clusters": [{"name": "k", "cluster": {"server": "https:\\/\\/a"}}],
\t"users": [{"name": "u", "user": {"token": "t"}}]}
""",
"""
---
current-context: &name c
contexts: [{name: *name, context: {cluster: k, user: u}}]
clusters:
- {name: base, cluster: &base {server: "https://a", insecure-skip-tls-verify: no}}
- {name: k, cluster: {<<: *base}}
users: [{name: u, user: {token: t}}]
---
current-context: ignored
"""
            })
    void readsFlowStyleJsonAndAnchors(String text) throws Exception {
        Kubeconfig config = find(Optional.empty(), write("config", text));

        assertThat(config.server()).isEqualTo("https://a");
        assertThat(config.token()).contains("t");
    }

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
                    https://a | token: [secret-token           | line 4: invalid YAML
                    https://a | token: secret-token and more   | the bearer token contains invalid characters
                    https://a | token: secret-token, as: admin | as is not supported
                    https://a | token: [secret-token]          | users.user.token has a value of the wrong type
                    https://a | token: *secret-token           | line 4: invalid YAML: found undefined alias
                    https://a | token:\u00A0secret-token      | line 4: no-break space
                    https://a | client-key-data: A             | client-key-data is not valid base64
                    https://a | tokenFile: /                   | tokenFile / is a directory
                    https://a | client-key: /                  | client-key / is a directory
                    https://a | exec: {command: echo, args: [secret-token]} | plugin echo printed invalid JSON
                    https://a b | token: secret-token          | the server is not a valid URL
                    https://a | username: secret-token         | username is not supported
                    https://a | auth-provider: {name: oidc}    | auth-provider is not supported
                    https://a | exec: {command: "false"}       | credential plugin false exited with code 1
                    https://a | exec: {command: "true"}        | credential plugin true returned no token
                    https://a | password: secret-token         | password is not supported
                    https://a | token: t, as-groups: [ops]     | as-groups is not supported
                    https://a | token: t, as-uid: "7"          | as-uid is not supported
                    https://a | passkey: secret-token          | no other kind of authentication
                    https://a | client-key-data: AAAA          | no other kind of authentication
                    http://a  | token: secret-token            | must be an https:// URL
                    """)
    void refusesAFileWithoutQuotingItsCredentials(String server, String user, String cause) {
        var error = catchThrowableOfType(OperatorException.class, () -> read(server, user));

        assertThat(error).hasMessageContaining(cause).hasMessageNotContaining(TOKEN).hasNoCause();
        assertThat(error.failure().exitCode()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void readsFilesWithAByteOrderMark(String encoding) throws Exception {
        var charset = Charset.forName(encoding);
        Files.writeString(directory.resolve("token"), "\uFEFF" + TOKEN + "\r\n", charset);
        read(SERVER, "tokenFile: token");
        Path file = directory.resolve("config");
        Files.writeString(file, "\uFEFF" + Files.readString(file), charset);

        assertThat(find(Optional.empty(), file.toString()).token()).contains(TOKEN);
    }

    @Test
    void saysThatThereIsNoCurrentContext() {
        assertThatThrownBy(() -> find(Optional.empty(), write("empty", "")))
                .hasMessageEndingWith("it sets no current-context");
    }

    @Test
    void namesTheLimitOnSize() throws Exception {
        String file = write("snapshot", "");
        try (var sparse = new RandomAccessFile(file, "rw")) {
            sparse.setLength(1L << 30);
        }

        assertThatThrownBy(() -> find(Optional.empty(), file))
                .isInstanceOf(OperatorException.class)
                .hasMessageContaining(file + ": it is larger than 4 MiB");
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 100_000})
    void namesTheLimitOnNesting(int depth) throws Exception {
        String file = write("deep", "{\"a\": ".repeat(depth) + "1" + "}".repeat(depth));

        assertThatThrownBy(() -> find(Optional.empty(), file))
                .isInstanceOf(OperatorException.class)
                .hasMessageContaining(file + ": line 1: nested more than 64 levels deep");
    }

    @Test
    void locatesTheFileAsKubectlDoes() {
        var home = directory.toString();

        assertThat(Kubeconfig.locate(Map.of("HOME", home)))
                .containsExactly(directory.resolve(".kube/config"));
        assertThat(Kubeconfig.locate(Map.of("HOME", home, "KUBECONFIG", "/a")))
                .containsExactly(Path.of("/a"));
        assertThat(Kubeconfig.locate(Map.of("HOME", home, "KUBERNETES_SERVICE_HOST", "a")))
                .isEmpty();
    }

    @Test
    void mergesSeveralFilesAndPrefersTheFirstDefinition() throws Exception {
        var first =
                write(
                        "first",
                        """
                        current-context: prod
                        contexts: null
                        clusters:
                        - name: prod
                          cluster:
                            server: https://first
                            extensions: [{name: cluster_info, extension: {provider: minikube}}]
                        """);
        var second =
                write(
                        "team/second",
                        """
                        current-context: test
                        contexts:
                        - {name: prod, context: {cluster: prod, user: admin}}
                        - {name: test, context: {cluster: test, user: admin}}
                        clusters:
                        - {name: prod, cluster: {server: "https://second"}}
                        - {name: test, cluster: {server: "https://test"}}
                        users: [{name: admin, user: {tokenFile: token}}]
                        """);
        write("team/token", TOKEN);
        var files = String.join(":", directory + "/missing", "", write("empty", ""), first, second);

        var config = find(Optional.empty(), files);

        assertThat(config.server()).isEqualTo("https://first");
        assertThat(config.token()).contains(TOKEN);
        assertThat(config.contexts()).isEqualTo(2);
        assertThat(find(Optional.of("test"), files).server()).isEqualTo("https://test");
        assertThatThrownBy(() -> find(Optional.of("typo"), files))
                .hasMessageContainingAll(first, second, "has no context \"typo\"");
    }

    @ParameterizedTest
    @CsvSource({"proxy-url, http://user:secret-token@proxy:3128", "insecure-skip-tls-verify, true"})
    void refusesAClusterSettingInALaterFile(String setting, String value) throws Exception {
        var first =
                write(
                        "first",
                        """
                        contexts: [{name: test, context: {cluster: test, user: admin}}]
                        users: [{name: admin}]
                        """);
        var second =
                write(
                        "second",
                        "clusters: [{name: test, cluster: {server: '%s', %s: %s}}]"
                                .formatted(SERVER, setting, value));

        assertThatThrownBy(() -> find(Optional.of("test"), first + ":" + second))
                .hasMessage("cannot use kubeconfig %s: %s is not supported", second, setting);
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

    @Test
    void saysHowToNameAKubeconfigIfThereIsNone() {
        var unnamed = new Kubeconfig.Selection(Optional.empty(), Optional.empty());

        assertThatThrownBy(() ->
                        Kubeconfig.find(unnamed, Map.of("HOME", directory.toString()), "rbac"))
                .hasMessageContaining(directory.resolve(".kube/config") + " does not exist")
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        error -> assertThat(error.remedy().text()).contains("set KUBECONFIG"));
    }

    @Test
    void choosesAmongSeveralCredentialsAsKubectlDoes() throws Exception {
        Files.writeString(directory.resolve("token"), "file");

        assertThat(read(SERVER, "token: text, tokenFile: token").token()).contains("file");
        assertThat(read(SERVER, "token: text, exec: {command: 'false'}").token()).contains("text");
        assertThat(read(SERVER, "").token()).isEmpty();
    }

    @Test
    void serviceAccountDoesNotReplaceAContextOrABrokenLink() throws Exception {
        var pod = Map.of("HOME", directory.toString(), "KUBERNETES_SERVICE_HOST", "127.0.0.1");
        var wanted = new Kubeconfig.Selection(Optional.empty(), Optional.of("prod"));

        assertThat(
                        catchThrowableOfType(
                                OperatorException.class,
                                () -> Kubeconfig.find(wanted, pod, "rbac")))
                .hasMessageContaining("context \"prod\": this pod has no kubeconfig");

        Path link = Files.createDirectory(directory.resolve(".kube")).resolve("config");
        Files.createSymbolicLink(link, directory.resolve("unmounted"));
        assertThat(Kubeconfig.locate(pod)).containsExactly(link);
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
        return find(Optional.empty(), write("config", text));
    }

    private static Kubeconfig find(Optional<String> context, String files) throws Exception {
        return Kubeconfig.find(
                new Kubeconfig.Selection(Optional.empty(), context),
                Map.of("KUBECONFIG", files),
                "rbac");
    }

    private String write(String name, String text) throws Exception {
        var file = directory.resolve(name);
        Files.createDirectories(file.getParent());
        return Files.writeString(file, text).toString();
    }
}
