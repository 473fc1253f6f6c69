package dev.quorate.app.adoption;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.spec.ExternalSpec;
import dev.quorate.manager.spec.ExternalSpec.ClientCertificate;
import dev.quorate.manager.spec.ExternalSpec.Installation;
import dev.quorate.manager.spec.ExternalSpec.Login;

import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Combines flags, discovery and etcdctl's variables into the settings of one connection. Flags
/// take precedence. With discovery, only the variables for the user and password are read, because
/// the others may describe another cluster.
public final class ConnectionSettings {
    private static final Remedy PASSWORD_REMEDY =
            Remedy.check(
                    "use --user NAME with --password-file FILE, or set ETCDCTL_USER and"
                            + " ETCDCTL_PASSWORD");

    private final Flags flags;
    private final Map<String, String> variables;
    private final Optional<EtcdDiscovery.Found> found;
    private final Set<String> usedVariables = new TreeSet<>();
    private final List<String> notes = new ArrayList<>();

    private ConnectionSettings(Flags flags, Map<String, String> variables) {
        this.flags = flags;
        this.variables = variables;
        this.found = flags.discovery();
        found.ifPresent(result -> notes.addAll(result.notes()));
    }

    /// The connection flags of the command line.
    ///
    /// @param endpoints comma-separated
    /// @param discovery present with `--discover` or `--ssh`
    public record Flags(
            Optional<String> endpoints,
            Optional<Path> caFile,
            Optional<Path> certFile,
            Optional<Path> keyFile,
            Optional<String> user,
            Optional<Path> passwordFile,
            Optional<EtcdDiscovery.Found> discovery) {}

    /// The settings to use.
    ///
    /// @param source what discovery found, and the variables that were used
    /// @param password a password from the environment, which the caller must write to the password
    ///   file in the spec
    public record Resolved(
            ExternalSpec spec,
            Optional<String> source,
            List<String> notes,
            Optional<String> password) {
        public Resolved {
            notes = List.copyOf(notes);
        }

        @Override
        public String toString() {
            return "Resolved[spec=%s, source=%s, notes=%s]".formatted(spec, source, notes);
        }
    }

    /// Resolves the settings without writing a file or connecting to etcd.
    ///
    /// @param passwordFile where the caller will save a password from the environment
    /// @throws OperatorException if the settings are incomplete or contradictory
    public static Resolved resolve(Flags flags, Map<String, String> variables, Path passwordFile) {
        if (flags.user().filter(user -> user.contains(":")).isPresent()) {
            throw usage(
                    "--user must not contain a password, because other users can see arguments",
                    PASSWORD_REMEDY);
        }
        return new ConnectionSettings(flags, variables).combine(passwordFile);
    }

    private Resolved combine(Path savedPassword) {
        var discovered = found.map(EtcdDiscovery.Found::spec);
        var discoveredClient = discovered.flatMap(ExternalSpec::client);
        var ca = path(flags.caFile(), discovered.flatMap(ExternalSpec::caFile), "CACERT");
        var cert =
                path(flags.certFile(), discoveredClient.map(ClientCertificate::certFile), "CERT");
        var key = path(flags.keyFile(), discoveredClient.map(ClientCertificate::keyFile), "KEY");
        if (cert.isPresent() != key.isPresent()) {
            throw usage(
                    "a client certificate needs both --cert and --key",
                    Remedy.check("pass both; they can name the same file"));
        }
        var hasFiles = ca.isPresent() || cert.isPresent();
        var endpoints =
                flags.endpoints()
                        .or(() ->
                                discovered.map(spec ->
                                        spec.endpoints().stream()
                                                .map(URI::toString)
                                                .collect(Collectors.joining(","))))
                        .or(() -> variable("ENDPOINTS"))
                        // etcdctl's default, which commands for kubeadm often rely on.
                        .or(() -> hasFiles ? Optional.of("127.0.0.1:2379") : Optional.empty())
                        .map(list -> endpoints(list, hasFiles))
                        .orElseThrow(() ->
                                usage(
                                        "no endpoints were given",
                                        Remedy.check(
                                                "add --discover to find etcd on this machine, or"
                                                        + " pass --endpoints")));
        var tls = endpoints.getFirst().getScheme().equals("https");
        if (!tls && hasFiles) {
            notes.add("the TLS files are not used, because the endpoints use http://");
            ca = Optional.empty();
            cert = Optional.empty();
        }
        var user = flags.user().or(() -> variable("USER").map(text -> text.split(":", 2)[0]));
        Optional<String> password =
                flags.passwordFile().isEmpty() ? user.flatMap(this::password) : Optional.empty();
        Optional<Path> passwordFile =
                flags.passwordFile().or(() -> password.map(_ -> savedPassword));
        if (user.isPresent() != passwordFile.isPresent()) {
            throw usage(
                    user.map(name -> "no password was given for user " + name)
                            .orElse("--password-file needs --user"),
                    PASSWORD_REMEDY);
        }
        var spec =
                new ExternalSpec(
                        endpoints,
                        ca,
                        cert.map(file -> new ClientCertificate(file, key.orElseThrow())),
                        user.map(name ->
                                        new Login(
                                                name,
                                                passwordFile
                                                        .orElseThrow()
                                                        .toAbsolutePath()
                                                        .normalize()))
                                .or(() -> discovered.flatMap(ExternalSpec::login)),
                        Installation.OTHER,
                        discovered.map(ExternalSpec::hosts).orElse(List.of()));
        var source =
                Stream.concat(
                                found.map(EtcdDiscovery.Found::source).stream(),
                                usedVariables.stream())
                        .reduce((first, second) -> first + ", " + second);
        return new Resolved(
                discovered.map(spec::completedBy).orElse(spec), source, notes, password);
    }

    private Optional<Path> path(Optional<Path> flag, Optional<Path> discovered, String variable) {
        return flag.or(() -> found.isPresent() ? discovered : variable(variable).map(Path::of))
                .map(path -> path.toAbsolutePath().normalize());
    }

    private Optional<String> password(String user) {
        var password = variable("PASSWORD");
        if (password.isEmpty()
                && variables.getOrDefault("ETCDCTL_USER", "").startsWith(user + ":")) {
            password = variable("USER").map(text -> text.substring(user.length() + 1));
        }
        if (password.filter(text -> text.contains("\n") || text.contains("\r")).isPresent()) {
            throw usage("the password in the environment contains a line break", PASSWORD_REMEDY);
        }
        return password.filter(text -> !text.isEmpty());
    }

    private Optional<String> variable(String suffix) {
        var name = "ETCDCTL_" + suffix;
        var value = Optional.ofNullable(variables.get(name)).filter(text -> !text.isEmpty());
        value.ifPresent(_ -> usedVariables.add(name));
        return value;
    }

    /// Like etcdctl, uses TLS for an endpoint without a scheme if a TLS file was given.
    private static List<URI> endpoints(String list, boolean hasFiles) {
        if (list.contains("@")) {
            throw usage("an endpoint must not contain a user or password", PASSWORD_REMEDY);
        }
        var urls =
                Arrays.stream(list.split(",", -1))
                        .map(text -> endpoint(text.strip(), hasFiles ? "https" : "http"))
                        .distinct()
                        .toList();
        if (urls.stream().map(URI::getScheme).distinct().count() > 1) {
            throw usage(
                    "the endpoints mix http:// and https://",
                    Remedy.check("use the same scheme for all endpoints"));
        }
        return urls;
    }

    private static URI endpoint(String text, String defaultScheme) {
        try {
            var url = URI.create(text.contains("://") ? text : defaultScheme + "://" + text);
            var endpoint = Endpoint.of(url);
            if (url.toString().matches("https?://[^/?#]+/?")
                    && endpoint.port() > 0
                    && endpoint.port() <= 65_535) {
                return URI.create(url.getScheme() + "://" + endpoint);
            }
            throw new IllegalArgumentException();
        } catch (IllegalArgumentException e) {
            throw usage(
                    "'%s' is not a valid endpoint".formatted(Text.printable(text)),
                    Remedy.check(
                            "use the form https://HOST:PORT, http://HOST:PORT or HOST:PORT, with an"
                                    + " IPv6 address in brackets"));
        }
    }

    private static OperatorException usage(String problem, Remedy remedy) {
        return AdoptionErrors.badInput(ErrorCode.USAGE, problem, remedy);
    }
}
