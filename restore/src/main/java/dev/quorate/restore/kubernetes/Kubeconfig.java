package dev.quorate.restore.kubernetes;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.ShellText;
import dev.quorate.Text;
import dev.quorate.certs.Tls;

import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;

import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

import javax.net.ssl.SSLContext;

/// The server and the credentials of one context of a kubeconfig file.
///
/// @param cluster the name of the cluster in the file
/// @param contexts the number of contexts in the file
/// @param source reads the credentials again, after a token has expired
public record Kubeconfig(
        String cluster,
        String server,
        SSLContext tls,
        Optional<String> token,
        int contexts,
        Source source) {
    private static final Path SERVICE_ACCOUNT =
            Path.of("/var/run/secrets/kubernetes.io/serviceaccount");
    private static final JsonMapper JSON = new JsonMapper();
    private static final List<String> UNSUPPORTED =
            List.of("auth-provider", "username", "as", "proxy-url", "insecure-skip-tls-verify");

    /// Reads a configuration.
    public interface Source {
        Kubeconfig read() throws IOException, InterruptedException;
    }

    /// Returns the file that kubectl would use. Returns empty in a pod that has no such file.
    ///
    /// @param variables the environment
    public static Optional<Path> locate(Map<String, String> variables) {
        var files = variables.getOrDefault("KUBECONFIG", "");
        if (files.contains(":")) {
            throw ErrorCode.USAGE.error(
                    "KUBECONFIG lists several files",
                    Remedy.shell("export KUBECONFIG=" + ShellText.quoted(files.split(":", -1)[0]))
                            .comment("the file that has the cluster")
                            .asAlternative());
        }
        var usual = Path.of(variables.getOrDefault("HOME", ""), ".kube", "config");
        return files.isEmpty()
                ? Optional.of(usual)
                        .filter(file ->
                                Files.exists(file)
                                        || !variables.containsKey("KUBERNETES_SERVICE_HOST"))
                : Optional.of(Path.of(files));
    }

    /// Reads the given file, or else the one from [#locate], or else the pod's service account.
    ///
    /// @param rights the chart's value that gives the pod a service account for this purpose
    public static Kubeconfig find(
            Optional<Path> given,
            Optional<String> context,
            Map<String, String> variables,
            String rights)
            throws IOException, InterruptedException {
        var file = given.or(() -> locate(variables));
        if (file.isPresent()) {
            return read(file.get(), context);
        }
        var token = SERVICE_ACCOUNT.resolve("token");
        if (!Files.exists(token)) {
            throw ErrorCode.CONFIG_INVALID.error(
                    "cannot use the Kubernetes API: this pod has no service account token and no"
                            + " kubeconfig",
                    Remedy.check(
                            "upgrade the Helm release with --reuse-values --set %s=true, then run the same command again"
                                    .formatted(rights)));
        }
        var host = variables.getOrDefault("KUBERNETES_SERVICE_HOST", "");
        var ca = SERVICE_ACCOUNT.resolve("ca.crt");
        return new Kubeconfig(
                "in-cluster",
                "https://%s:%s"
                        .formatted(
                                host.contains(":") ? "[" + host + "]" : host,
                                variables.getOrDefault("KUBERNETES_SERVICE_PORT", "443")),
                Tls.context(ca, Optional.of(Files.readString(ca)), Optional.empty()),
                Optional.of(Files.readString(token).strip()),
                1,
                () -> find(given, context, variables, rights));
    }

    /// Reads a context, and runs its credential plugin if it has one.
    ///
    /// @param context empty for the current context
    public static Kubeconfig read(Path path, Optional<String> context)
            throws IOException, InterruptedException {
        var file = path.toAbsolutePath();
        try {
            JsonNode root =
                    JSON.valueToTree(
                            new Load(LoadSettings.builder().build())
                                    .loadFromString(Files.readString(file)));
            var chosen =
                    named(
                            root,
                            "context",
                            context.orElse(root.path("current-context").asString("")),
                            file);
            var name = chosen.path("cluster").asString("");
            var cluster = named(root, "cluster", name, file);
            var user = named(root, "user", chosen.path("user").asString(""), file);
            for (var setting : UNSUPPORTED) {
                if (Stream.of(cluster, user)
                        .anyMatch(
                                of -> of.hasNonNull(setting) && of.get(setting).asBoolean(true))) {
                    throw invalid(file, setting + " is not supported");
                }
            }
            var server = cluster.path("server").asString("").replaceFirst("/$", "");
            if (!server.startsWith("https://") || URI.create(server).getHost() == null) {
                throw invalid(file, "the server must be an https:// URL");
            }
            var issued =
                    user.hasNonNull("exec") ? exec(user.get("exec"), file) : JSON.missingNode();
            var certificate =
                    issued.has("clientCertificateData")
                            ? text(issued, "clientCertificateData")
                            : content(user, "client-certificate", file);
            var key =
                    issued.has("clientKeyData")
                            ? text(issued, "clientKeyData")
                            : content(user, "client-key", file);
            var tokenFile = content(user, "tokenFile", file);
            var token =
                    text(issued, "token")
                            .or(() -> text(user, "token"))
                            .or(() -> tokenFile)
                            .map(String::strip);
            if (token.filter(value -> !value.matches("\\p{Graph}+")).isPresent()) {
                throw invalid(file, "the token contains invalid characters");
            }
            var identity = certificate.map(pem -> pem + "\n" + key.orElse(""));
            return new Kubeconfig(
                    name,
                    server,
                    Tls.context(file, content(cluster, "certificate-authority", file), identity),
                    token,
                    root.path("contexts").size(),
                    () -> read(file, context));
        } catch (YamlEngineException | JacksonException | IllegalArgumentException malformed) {
            // The parser's message quotes the input, which contains credentials.
            throw invalid(file, "it contains invalid YAML, base64 or URLs");
        }
    }

    private static JsonNode named(JsonNode root, String kind, String name, Path file) {
        return root.path(kind + "s")
                .valueStream()
                .filter(entry -> entry.path("name").asString("").equals(name))
                .map(entry -> entry.path(kind))
                .findFirst()
                .orElseThrow(() -> invalid(file, "it has no %s \"%s\"".formatted(kind, name)));
    }

    private static Optional<String> text(JsonNode section, String name) {
        return Optional.of(section.path(name).asString("")).filter(text -> !text.isEmpty());
    }

    /// Returns a setting that is either embedded as `NAME-data` or in the file that `NAME` names.
    private static Optional<String> content(JsonNode section, String name, Path file)
            throws IOException {
        var path = text(section, name);
        var data = text(section, name + "-data");
        return data.isEmpty() && path.isPresent()
                ? Optional.of(Files.readString(file.resolveSibling(path.get())))
                : data.map(encoded ->
                        new String(
                                Base64.getMimeDecoder().decode(encoded), StandardCharsets.UTF_8));
    }

    /// Runs a credential plugin, and returns the status of its `ExecCredential`.
    private static JsonNode exec(JsonNode plugin, Path file)
            throws IOException, InterruptedException {
        var program = plugin.path("command").asString("");
        var command =
                new ArrayList<>(
                        List.of(
                                program.contains("/")
                                        ? file.resolveSibling(program).toString()
                                        : program));
        plugin.path("args").forEach(argument -> command.add(argument.asString()));
        // A plugin may print login instructions.
        var builder = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT);
        plugin.path("env")
                .forEach(each ->
                        builder.environment()
                                .put(
                                        each.path("name").asString(""),
                                        each.path("value").asString("")));
        var request =
                JSON.createObjectNode()
                        .put("apiVersion", plugin.path("apiVersion").asString(""))
                        .put("kind", "ExecCredential");
        request.putObject("spec").put("interactive", false);
        builder.environment().put("KUBERNETES_EXEC_INFO", request.toString());
        var process = builder.start();
        process.getOutputStream().close();
        try (var out = process.getInputStream()) {
            var printed = out.readAllBytes();
            if (process.waitFor() != 0) {
                throw invalid(
                        file,
                        "credential plugin %s exited with code %d"
                                .formatted(program, process.exitValue()));
            }
            return JSON.readTree(printed).path("status");
        }
    }

    private static OperatorException invalid(Path file, String reason) {
        return ErrorCode.CONFIG_INVALID.error(
                Text.printable("cannot use kubeconfig %s: %s".formatted(file, reason)),
                Remedy.shell(
                        "kubectl config view --kubeconfig " + ShellText.quoted(file.toString())));
    }

    @Override
    public String toString() {
        return "Kubeconfig[%s, credentials redacted]".formatted(server);
    }
}
