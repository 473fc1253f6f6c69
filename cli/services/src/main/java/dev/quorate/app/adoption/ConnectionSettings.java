package dev.quorate.app.adoption;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedAccess.ClientCertificate;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.manager.spec.AdoptedAccess.Login;

import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Combines flags, discovery, etcdctl's variables and the settings in force into the settings of
/// one connection, in this order of precedence. With discovery, only the variables for the user and
/// password are read, because the others may describe another cluster.
public final class ConnectionSettings {
    private static final Remedy PASSWORD_REMEDY =
            Remedy.check(
                    "use --user NAME with --password-file FILE, or set ETCDCTL_USER and"
                            + " ETCDCTL_PASSWORD");

    private final Flags flags;
    private final Map<String, String> variables;
    private final Optional<EtcdDiscovery.Found> found;
    private final Optional<AdoptedAccess> earlier;
    private final Set<String> usedVariables = new TreeSet<>();
    private final List<String> notes = new ArrayList<>();

    private ConnectionSettings(
            Flags flags, Map<String, String> variables, Optional<AdoptedAccess> earlier) {
        this.earlier = earlier;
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
            AdoptedAccess spec,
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
    /// @param earlier supplies every setting that is neither given nor discovered
    /// @param passwordFile where the caller will save a password from the environment
    /// @throws OperatorException if the settings are incomplete or contradictory
    public static Resolved resolve(
            Flags flags,
            Map<String, String> variables,
            Optional<AdoptedAccess> earlier,
            Path passwordFile) {
        if (flags.user().filter(user -> user.contains(":")).isPresent()) {
            throw usage(
                    "--user must not contain a password, because other users can see arguments",
                    PASSWORD_REMEDY);
        }
        return new ConnectionSettings(flags, variables, earlier).combine(passwordFile);
    }

    private Resolved combine(Path savedPassword) {
        var discovered = found.map(EtcdDiscovery.Found::spec);
        var ca =
                flags.caFile()
                        .map(ConnectionSettings::absolute)
                        .or(() -> path("CACERT", AdoptedAccess::caFile));
        var cert =
                flags.certFile()
                        .map(ConnectionSettings::absolute)
                        .or(() ->
                                path(
                                        "CERT",
                                        spec -> spec.client().map(ClientCertificate::certFile)));
        var key =
                flags.keyFile()
                        .map(ConnectionSettings::absolute)
                        .or(() ->
                                path("KEY", spec -> spec.client().map(ClientCertificate::keyFile)));
        if (cert.isPresent() != key.isPresent()) {
            throw usage(
                    "a client certificate needs both --cert and --key",
                    Remedy.check("pass both; they can name the same file"));
        }
        var hasFiles = ca.isPresent() || cert.isPresent();
        List<URI> endpoints = endpoints(hasFiles);
        var tls = endpoints.getFirst().getScheme().equals("https");
        if (!tls && (flags.caFile().isPresent() || flags.certFile().isPresent())) {
            throw usage(
                    "--cacert and --cert need https:// endpoints: %s would get passwords and data in plain text"
                            .formatted(endpoints.getFirst()),
                    Remedy.check("use https:// endpoints, or remove --cacert, --cert and --key"));
        }
        if (!tls && hasFiles) {
            notes.add("the TLS files are not used, because the endpoints use http://");
            ca = Optional.empty();
            cert = Optional.empty();
        }
        var user =
                flags.user()
                        .or(() -> variable("USER").map(text -> text.split(":", 2)[0]))
                        .or(() -> earlier.flatMap(AdoptedAccess::login).map(Login::user));
        Optional<String> password =
                flags.passwordFile().isEmpty() ? user.flatMap(this::password) : Optional.empty();
        Optional<Path> passwordFile =
                flags.passwordFile().or(() -> password.map(_ -> savedPassword));
        if (user.isEmpty() && passwordFile.isPresent()) {
            throw usage("--password-file needs --user", PASSWORD_REMEDY);
        }
        Optional<Login> login =
                user.flatMap(name ->
                        passwordFile
                                .map(file -> new Login(name, absolute(file)))
                                .or(() -> earlierLogin(name)));
        AdoptedAccess spec =
                earlier.orElse(
                                new AdoptedAccess(
                                        endpoints,
                                        ca,
                                        Optional.empty(),
                                        login,
                                        InstallationKind.OTHER))
                        .withEndpoints(endpoints)
                        .withCredentials(
                                ca,
                                cert.map(file -> new ClientCertificate(file, key.orElseThrow())),
                                login);
        if (discovered.isPresent()) {
            spec = spec.completedBy(discovered.get());
            if (!discovered.get().hosts().isEmpty()) {
                spec = spec.withHosts(discovered.get().hosts());
            }
        }
        var source =
                Stream.concat(
                                found.map(EtcdDiscovery.Found::source).stream(),
                                usedVariables.stream())
                        .reduce((first, second) -> first + ", " + second);
        return new Resolved(spec, source, notes, password);
    }

    /// Returns the file of a setting that no flag names.
    private Optional<Path> path(String variable, Function<AdoptedAccess, Optional<Path>> setting) {
        Optional<Path> current =
                found.isPresent()
                        ? setting.apply(found.get().spec())
                        : variable(variable).map(Path::of);
        return current.map(ConnectionSettings::absolute)
                .or(() -> earlier.flatMap(setting).filter(this::stillExists));
    }

    private static Path absolute(Path path) {
        return path.toAbsolutePath().normalize();
    }

    /// Returns whether a credential file exists, and adds a note if it does not. `cluster forget`
    /// deletes the saved credentials. If etcd needs them, the connection check names the flags.
    private boolean stillExists(Path file) {
        if (!Files.notExists(file)) {
            return true;
        }
        String note = "%s no longer exists, so it is not used".formatted(file);
        if (!notes.contains(note)) {
            notes.add(note);
        }
        return false;
    }

    private List<URI> endpoints(boolean hasFiles) {
        if (flags.endpoints().isEmpty() && found.isPresent()) {
            return endpoints(
                    found.get().spec().endpoints().stream()
                            .map(URI::toString)
                            .collect(Collectors.joining(",")),
                    hasFiles);
        }
        Optional<String> given = flags.endpoints().or(() -> variable("ENDPOINTS"));
        if (given.isPresent()) {
            return endpoints(
                    given.get(), hasFiles || earlier.filter(AdoptedAccess::usesTls).isPresent());
        }
        if (earlier.isPresent()) {
            return earlier.get().endpoints();
        }
        if (hasFiles) {
            // etcdctl's default, which commands for kubeadm often rely on.
            return endpoints("127.0.0.1:2379", hasFiles);
        }
        throw usage(
                "no endpoints were given",
                Remedy.check("add --discover to find etcd on this machine, or pass --endpoints"));
    }

    /// Returns the stored login of a user, unless its password file is gone.
    private Optional<Login> earlierLogin(String user) {
        Optional<Login> kept =
                earlier.flatMap(AdoptedAccess::login).filter(login -> login.user().equals(user));
        if (kept.isEmpty()) {
            throw usage("no password was given for user " + user, PASSWORD_REMEDY);
        }
        return kept.filter(login -> stillExists(login.passwordFile()));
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

    /// Parses a list of endpoints. As in etcdctl, one without a scheme uses TLS if a TLS file was
    /// given.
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
