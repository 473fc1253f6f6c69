package dev.quorate.restore.kubernetes;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.ShellText;
import dev.quorate.Text;
import dev.quorate.certs.Tls;
import dev.quorate.io.ChildProcesses;
import dev.quorate.io.InvalidYamlException;
import dev.quorate.io.UserText;
import dev.quorate.io.YamlInput;

import io.fabric8.kubernetes.api.model.AuthInfo;
import io.fabric8.kubernetes.api.model.Cluster;
import io.fabric8.kubernetes.api.model.Config;
import io.fabric8.kubernetes.api.model.Context;
import io.fabric8.kubernetes.api.model.ExecConfig;
import io.fabric8.kubernetes.api.model.NamedAuthInfo;
import io.fabric8.kubernetes.api.model.NamedCluster;
import io.fabric8.kubernetes.api.model.NamedContext;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;

import org.jspecify.annotations.Nullable;

import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Reads kubeconfig files with fabric8, and resolves one context. As in kubectl, the first file
/// that defines a name or the current context wins.
///
/// fabric8's own resolution falls back to another context if the requested one is missing, and logs
/// the output of a failed credential plugin (ADR 5).
final class KubeconfigReader {
    private static final JsonMapper JSON =
            new JsonMapper(
                    JsonFactory.builder()
                            .streamReadConstraints(
                                    StreamReadConstraints.builder()
                                            .maxNestingDepth(YamlInput.DEPTH_MAX)
                                            .build())
                            .build());
    private static final KubernetesSerialization YAML = new KubernetesSerialization();

    /// A field in the path that ends an error of fabric8's conversion.
    private static final Pattern FIELD = Pattern.compile("api\\.model\\.\\w+\\[\"([\\w-]+)\"]");

    private static final List<String> BOOLEANS =
            List.of("insecure-skip-tls-verify", "disable-compression", "provideClusterInfo");

    private final List<Path> files;
    private final Map<String, Section<Context>> contexts = new HashMap<>();
    private final Map<String, Section<Cluster>> clusters = new HashMap<>();
    private final Map<String, Section<AuthInfo>> users = new HashMap<>();
    private String currentContext = "";

    /// @param file defines the section; relative paths start in its directory
    private record Section<T>(T settings, Path file) {
        /// Returns PEM that is either embedded in base64 or in a file of its own.
        Optional<String> pem(String setting, @Nullable String embedded, @Nullable String path)
                throws IOException {
            try {
                if (isSet(embedded)) {
                    return Optional.of(
                            KubeconfigReader.pem(decode(setting + "-data", orEmpty(embedded))));
                }
                if (isSet(path)) {
                    return Optional.of(
                            KubeconfigReader.pem(UserText.bytes(file.resolveSibling(path))));
                }
                return Optional.empty();
            } catch (UserText.UnreadableException unreadable) {
                throw invalid(file, setting + " " + unreadable.getMessage());
            }
        }

        private byte[] decode(String setting, String base64) {
            try {
                return Base64.getMimeDecoder().decode(base64);
            } catch (IllegalArgumentException _) {
                throw invalid(file, setting + " is not valid base64");
            }
        }

        Optional<String> tokenFile(@Nullable String path) throws IOException {
            if (!isSet(path)) {
                return Optional.empty();
            }
            try {
                return Optional.of(UserText.read(file.resolveSibling(path)));
            } catch (UserText.UnreadableException unreadable) {
                throw invalid(file, "tokenFile " + unreadable.getMessage());
            }
        }

        void refuse(String setting, boolean used) {
            if (used) {
                throw invalid(file, setting + " is not supported");
            }
        }
    }

    private KubeconfigReader(List<Path> files) {
        this.files = files;
    }

    /// Reads a context, and runs its credential plugin if it has one.
    ///
    /// @param context empty for the current context
    static Kubeconfig read(List<Path> files, String context)
            throws IOException, InterruptedException {
        return merged(files).resolveChecked(context);
    }

    /// Reads the current context.
    static Kubeconfig read(List<Path> files) throws IOException, InterruptedException {
        KubeconfigReader reader = merged(files);
        return reader.resolveChecked(reader.currentContext);
    }

    private static KubeconfigReader merged(List<Path> files) throws IOException {
        var reader = new KubeconfigReader(files.stream().map(Path::toAbsolutePath).toList());
        for (Path file : reader.files) {
            reader.merge(file);
        }
        return reader;
    }

    private Kubeconfig resolveChecked(String context) throws IOException, InterruptedException {
        try {
            return resolve(context);
        } catch (JacksonException | IllegalArgumentException _) {
            // The message may quote credentials.
            throw invalidMerge(
                    "the context \"%s\" has an invalid value; the cause is unknown"
                            .formatted(context));
        }
    }

    private void merge(Path file) throws IOException {
        Config config = parse(file);
        for (NamedContext named : entries(config.getContexts())) {
            Context context = Objects.requireNonNullElseGet(named.getContext(), Context::new);
            contexts.putIfAbsent(named.getName(), new Section<>(context, file));
        }
        for (NamedCluster named : entries(config.getClusters())) {
            Cluster cluster = Objects.requireNonNullElseGet(named.getCluster(), Cluster::new);
            clusters.putIfAbsent(named.getName(), new Section<>(cluster, file));
        }
        for (NamedAuthInfo named : entries(config.getUsers())) {
            AuthInfo user = Objects.requireNonNullElseGet(named.getUser(), AuthInfo::new);
            users.putIfAbsent(named.getName(), new Section<>(user, file));
        }
        if (currentContext.isEmpty()) {
            currentContext = orEmpty(config.getCurrentContext());
        }
    }

    /// Skips list items that consist of a hyphen only.
    private static <T> List<T> entries(@Nullable List<T> list) {
        return orEmpty(list).stream().filter(Objects::nonNull).toList();
    }

    private static Config parse(Path file) throws IOException {
        Object document;
        try {
            document = document(UserText.read(file));
        } catch (UserText.UnreadableException unreadable) {
            throw invalid(file, "it " + unreadable.reason());
        } catch (InvalidYamlException malformed) {
            throw invalid(file, String.valueOf(malformed.getMessage()));
        }
        if (document == null) {
            return new Config();
        }
        if (!(document instanceof Map)) {
            throw invalid(file, "it is not a YAML mapping");
        }
        try {
            return YAML.convertValue(document, Config.class);
        } catch (RuntimeException mismatch) {
            throw invalid(file, mismatchedField(mismatch) + " has a value of the wrong type");
        }
    }

    /// Returns the path of a field, such as `users.user.token`. The rest of the message may quote
    /// credentials.
    private static String mismatchedField(RuntimeException mismatch) {
        String path =
                FIELD.matcher(String.valueOf(mismatch.getMessage()))
                        .results()
                        .map(field -> field.group(1))
                        .collect(Collectors.joining("."));
        return path.isEmpty() ? "a setting" : path;
    }

    /// Keeps each byte, because PEM must mean what it means to kubectl.
    static String pem(byte[] content) {
        return new String(content, StandardCharsets.ISO_8859_1);
    }

    /// Parses JSON, or the first YAML document. fabric8 would take flow-style YAML for JSON.
    private static @Nullable Object document(String text) {
        try {
            return JSON.readValue(text, Object.class);
        } catch (JacksonException _) {
            return withBooleans("", YamlInput.kubeconfig(text));
        }
    }

    /// Converts the booleans of YAML 1.1, such as `no`, which kubectl reads.
    private static @Nullable Object withBooleans(String key, @Nullable Object value) {
        return switch (value) {
            case Map<?, ?> map -> {
                var converted = new HashMap<String, @Nullable Object>();
                map.forEach((name, each) ->
                        converted.put(
                                String.valueOf(name), withBooleans(String.valueOf(name), each)));
                yield converted;
            }
            case List<?> list -> list.stream().map(each -> withBooleans("", each)).toList();
            case String word when BOOLEANS.contains(key) && word.matches("(?i)y|yes|on|n|no|off") ->
                    word.matches("(?i)y|yes|on");
            case null, default -> value;
        };
    }

    private Kubeconfig resolve(String contextName) throws IOException, InterruptedException {
        if (contextName.isEmpty() && !contexts.containsKey("")) {
            throw invalidMerge("it sets no current-context");
        }
        Context context = named(contexts, "context", contextName).settings();
        var clusterName = orEmpty(context.getCluster());
        Section<Cluster> cluster = named(clusters, "cluster", clusterName);
        Section<AuthInfo> user = named(users, "user", orEmpty(context.getUser()));
        refuseUnsupported(cluster, user);
        String server = server(cluster);
        Optional<String> cas =
                cluster.pem(
                        "certificate-authority",
                        cluster.settings().getCertificateAuthorityData(),
                        cluster.settings().getCertificateAuthority());
        Credentials credentials = credentials(user);
        // An unusable certificate may be in either file.
        Path source = cluster.file().equals(user.file()) ? user.file() : Path.of(fileList());
        return new Kubeconfig(
                clusterName,
                server,
                Tls.context(source, cas, credentials.certificateAndKey()),
                credentials.token(),
                contexts.size(),
                () -> read(files, contextName));
    }

    private <T> Section<T> named(Map<String, Section<T>> sections, String kind, String name) {
        Section<T> section = sections.get(name);
        if (section == null) {
            throw invalidMerge("it has no %s \"%s\"".formatted(kind, name));
        }
        return section;
    }

    private static void refuseUnsupported(Section<Cluster> cluster, Section<AuthInfo> user) {
        user.refuse("auth-provider", user.settings().getAuthProvider() != null);
        user.refuse("username", isSet(user.settings().getUsername()));
        user.refuse("password", isSet(user.settings().getPassword()));
        user.refuse("as", isSet(user.settings().getAs()));
        user.refuse("as-uid", isSet(user.settings().getAsUid()));
        user.refuse("as-groups", !orEmpty(user.settings().getAsGroups()).isEmpty());
        Map<String, List<String>> extra = user.settings().getAsUserExtra();
        user.refuse("as-user-extra", extra != null && !extra.isEmpty());
        cluster.refuse("proxy-url", isSet(cluster.settings().getProxyUrl()));
        cluster.refuse(
                "insecure-skip-tls-verify",
                Boolean.TRUE.equals(cluster.settings().getInsecureSkipTlsVerify()));
    }

    private static String server(Section<Cluster> cluster) {
        var server = orEmpty(cluster.settings().getServer()).replaceFirst("/$", "");
        if (!server.startsWith("https://")) {
            throw invalid(cluster.file(), "the server must be an https:// URL");
        }
        URI url;
        try {
            url = new URI(server);
        } catch (URISyntaxException malformed) {
            throw invalid(
                    cluster.file(), "the server is not a valid URL: " + malformed.getReason());
        }
        if (url.getHost() == null) {
            throw invalid(
                    cluster.file(),
                    "Java's HTTP client rejects the server's host name, as it does any with an"
                            + " underscore; use another name or the IP address");
        }
        return server;
    }

    /// @param certificateAndKey as PEM
    private record Credentials(Optional<String> certificateAndKey, Optional<String> token) {
        boolean isEmpty() {
            return certificateAndKey.isEmpty() && token.isEmpty();
        }
    }

    /// Returns a user's credentials. As in kubectl, the plugin runs only if there are no others
    /// (client-go, `plugin/pkg/client/auth/exec/exec.go`, UpdateTransportConfig). Only a user
    /// without any setting is anonymous.
    private static Credentials credentials(Section<AuthInfo> user)
            throws IOException, InterruptedException {
        AuthInfo settings = user.settings();
        Credentials credentials = storedCredentials(user);
        ExecConfig plugin = settings.getExec();
        if (credentials.isEmpty() && plugin != null) {
            credentials = issuedCredentials(plugin, user.file());
        }
        if (credentials.isEmpty() && !settings.equals(new AuthInfo())) {
            throw invalid(
                    user.file(),
                    "the user has no client certificate, bearer token or credential plugin, and no"
                            + " other kind of authentication is supported");
        }
        if (credentials.token().filter(token -> !token.matches("\\p{Graph}+")).isPresent()) {
            throw invalid(user.file(), "the bearer token contains invalid characters");
        }
        return credentials;
    }

    private static Credentials storedCredentials(Section<AuthInfo> user) throws IOException {
        AuthInfo settings = user.settings();
        String key =
                user.pem("client-key", settings.getClientKeyData(), settings.getClientKey())
                        .orElse("");
        Optional<String> certificate =
                user.pem(
                        "client-certificate",
                        settings.getClientCertificateData(),
                        settings.getClientCertificate());
        // The file comes first, as in kubectl (client-go, `transport/round_trippers.go`).
        Optional<String> token =
                user.tokenFile(settings.getTokenFile()).or(() -> ifSet(settings.getToken()));
        return new Credentials(certificate.map(pem -> pem + "\n" + key), token.map(String::strip));
    }

    private static Credentials issuedCredentials(ExecConfig plugin, Path file)
            throws IOException, InterruptedException {
        JsonNode issued = runPlugin(plugin, file);
        String key = issued.path("clientKeyData").asString("");
        Optional<String> certificate = ifSet(issued.path("clientCertificateData").asString(""));
        Optional<String> token = ifSet(issued.path("token").asString(""));
        if (certificate.isEmpty() && token.isEmpty()) {
            throw invalid(
                    file,
                    "credential plugin %s returned no token or certificate"
                            .formatted(plugin.getCommand()));
        }
        return new Credentials(certificate.map(pem -> pem + "\n" + key), token.map(String::strip));
    }

    private static Optional<String> ifSet(@Nullable String setting) {
        return Optional.ofNullable(setting).filter(KubeconfigReader::isSet);
    }

    /// Runs a credential plugin, and returns the status of its `ExecCredential`.
    private static JsonNode runPlugin(ExecConfig plugin, Path file)
            throws IOException, InterruptedException {
        var program = orEmpty(plugin.getCommand());
        var command = new ArrayList<String>();
        command.add(program.contains("/") ? file.resolveSibling(program).toString() : program);
        orEmpty(plugin.getArgs()).forEach(argument -> command.add(orEmpty(argument)));
        // A plugin may print login instructions.
        var builder = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT);
        for (var variable : orEmpty(plugin.getEnv())) {
            builder.environment().put(orEmpty(variable.getName()), orEmpty(variable.getValue()));
        }
        var request =
                JSON.createObjectNode()
                        .put("apiVersion", orEmpty(plugin.getApiVersion()))
                        .put("kind", "ExecCredential");
        request.putObject("spec").put("interactive", false);
        builder.environment().put("KUBERNETES_EXEC_INFO", request.toString());
        var process = ChildProcesses.start(builder);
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
        } catch (JacksonException _) {
            // The message may quote credentials.
            throw invalid(file, "credential plugin %s printed invalid JSON".formatted(program));
        }
    }

    private static boolean isSet(@Nullable String setting) {
        return !orEmpty(setting).isEmpty();
    }

    private static String orEmpty(@Nullable String setting) {
        return setting == null ? "" : setting;
    }

    /// Returns the list, or an empty one for `null`. kubectl writes an empty list as `null`.
    private static <T> List<T> orEmpty(@Nullable List<T> setting) {
        return setting == null ? List.of() : setting;
    }

    private String fileList() {
        return files.stream().map(Path::toString).collect(Collectors.joining(":"));
    }

    private OperatorException invalidMerge(String reason) {
        if (files.size() == 1) {
            return invalid(files.getFirst(), reason);
        }
        return ErrorCode.CONFIG_INVALID.error(
                Text.printable("cannot use kubeconfig %s: %s".formatted(fileList(), reason)),
                Remedy.shell(
                        "KUBECONFIG=%s kubectl config view"
                                .formatted(ShellText.quoted(fileList()))));
    }

    private static OperatorException invalid(Path file, String reason) {
        return ErrorCode.CONFIG_INVALID.error(
                Text.printable("cannot use kubeconfig %s: %s".formatted(file, reason)),
                Remedy.shell("kubectl config view").with("--kubeconfig", file));
    }
}
