package dev.quorate.manager.spec.codec;

import static dev.quorate.manager.spec.codec.ValueType.text;

import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedAccess.ClientCertificate;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.manager.spec.AdoptedAccess.Login;
import dev.quorate.manager.spec.NodeLayout;
import dev.quorate.manager.spec.StatefulSetSpec;
import dev.quorate.manager.spec.codec.Keys.Decoder;
import dev.quorate.manager.spec.value.Excerpt;
import dev.quorate.manager.spec.yaml.YamlNode.Scalar;
import dev.quorate.net.Urls;

import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Declares `spec.external`.
final class AdoptedAccessFormat {
    private static final Pattern URL =
            Pattern.compile("https?://([\\w.-]+|\\[[0-9A-Fa-f:.]+]):\\d{1,5}");
    private static final int PORT_MAX = 65_535;
    private static final ValueType<List<URI>> ENDPOINTS =
            ValueType.list(
                    AdoptedAccessFormat::url,
                    "list client URLs, for example [\"https://192.0.2.11:2379\"]",
                    "type: string, pattern: '^https?://[^/@]+:[0-9]+$'");
    private static final ValueType<Path> FILE =
            text(AdoptedAccessFormat::file, "use an absolute path").pattern("^/");
    private static final ValueType<String> USER =
            text(AdoptedAccessFormat::user, "use the name of an etcd user that has the root role")
                    .pattern("^[^:]+$");
    private static final ValueType<InstallationKind> INSTALLATION =
            ValueType.plain(
                    AdoptedAccessFormat::installation,
                    InstallationKind::label,
                    "use kubeadm, kubespray, k3s, rke2, debian, systemd, statefulset or other",
                    "enum: "
                            + Stream.of(InstallationKind.values())
                                    .map(InstallationKind::label)
                                    .toList());

    private static final ValueType<String> OBJECT_NAME =
            matching("[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?", "a name as kubectl prints it");
    private static final ValueType<String> UNIT =
            matching(
                    "[A-Za-z0-9][-A-Za-z0-9_@:.]*[.]service",
                    "the full name of a service, such as etcd.service");
    private static final ValueType<String> WORD = matching("[!-~]+", "text without spaces");

    private static final ValueType<List<String>> DIRECTORIES =
            ValueType.list(
                    value ->
                            ValueType.require(
                                    value.text().matches(NodeLayout.Directories.ENTRY),
                                    value,
                                    "is not PATH or MEMBER=PATH"),
                    "list absolute paths, for example [/var/lib/etcd, m2=/srv/etcd]",
                    "type: string, pattern: '^" + NodeLayout.Directories.ENTRY + "$'");

    private AdoptedAccessFormat() {}

    static Decoder<AdoptedAccess> declare(Keys<AdoptedAccess> keys) {
        var endpoints =
                keys.key("endpoints", ENDPOINTS, AdoptedAccess::endpoints)
                        .required("Client URLs. The other members come from the member list.");
        var tls = keys.mapping("tls", "The files for https endpoints.");
        var caFile =
                tls.keyIf("caFile", FILE, AdoptedAccess::caFile)
                        .optional("The CAs of the servers. Default: the CAs of this machine.");
        var client = client(tls.ifPresent(AdoptedAccess::client));
        var login = login(keys.mapping("auth", "The etcd user.").ifPresent(AdoptedAccess::login));
        var installation =
                keys.key("installation", INSTALLATION, AdoptedAccess::installation)
                        .byDefault("other", "Selects how the cluster is restored.");
        var section = keys.mapping("statefulSet", "The StatefulSet that runs etcd.");
        var statefulSet = statefulSet(section.ifPresent(AdoptedAccess::statefulSet));
        var systemd =
                keys.mapping(
                        "systemd",
                        "The service that runs etcd: for debian, kubespray and systemd.");
        var unit =
                systemd.keyIf("unit", UNIT, AdoptedAccess::unit)
                        .optional("The unit on every host. Default: etcd.service.");
        var layout =
                layout(
                        keys.mapping(
                                "layout",
                                "What discovery has found on the nodes, for printed procedures."));
        return in -> {
            var urls = endpoints.read(in).orElse(List.of());
            var schemes = urls.stream().map(URI::getScheme).distinct().toList();
            if (schemes.size() > 1) {
                endpoints.refuse(in, "mixes http and https", "use one scheme for all endpoints");
            } else if (schemes.equals(List.of("http")) && tls.mapping.has(in)) {
                tls.mapping.refuse(
                        in, "has no effect on http endpoints", "use https endpoints, or remove it");
            }
            var named = section.mapping.has(in);
            InstallationKind kind;
            if (named && !installation.has(in)) {
                kind = InstallationKind.STATEFULSET;
            } else if (unit.has(in) && !installation.has(in)) {
                kind = InstallationKind.SYSTEMD;
            } else {
                kind = installation.get(in);
            }
            if (unit.has(in) && !kind.usesSystemd()) {
                installation.refuse(
                        in,
                        "contradicts systemd.unit",
                        "use systemd, debian or kubespray, or remove systemd");
            }
            if (named != (kind == InstallationKind.STATEFULSET)) {
                installation.refuse(
                        in,
                        named ? "contradicts statefulSet" : "needs statefulSet.name",
                        "use statefulset together with statefulSet: {namespace: NAMESPACE, name:"
                                + " NAME}");
            }
            return new AdoptedAccess(
                    urls,
                    caFile.read(in),
                    client.get(in),
                    login.get(in),
                    kind,
                    List.of(),
                    statefulSet.get(in),
                    unit.read(in),
                    layout.get(in));
        };
    }

    private static Decoder<NodeLayout> layout(Keys<AdoptedAccess> keys) {
        var supervisor =
                keys.keyIf("supervisor", UNIT, spec -> spec.layout().supervisor())
                        .optional("The unit of the program that runs etcd, such as k3s or k0s.");
        var data =
                keys.keyIf("dataDirs", DIRECTORIES, spec -> entries(spec.layout().data()))
                        .optional(
                                "The --data-dir of etcd, k3s or RKE2, and MEMBER=PATH for"
                                        + " exceptions.");
        var wal =
                keys.keyIf("walDirs", DIRECTORIES, spec -> entries(spec.layout().wal()))
                        .optional("etcd's --wal-dir, and MEMBER=PATH for exceptions.");
        var config =
                keys.keyIf("configFile", FILE, spec -> spec.layout().configFile())
                        .optional("The --config of k3s or RKE2.");
        var port =
                keys.keyIf(
                                "joinPort",
                                ValueType.PORT.example("6443"),
                                spec -> spec.layout().joinPort())
                        .optional("The port at which the servers of k3s or RKE2 join.");
        return in ->
                new NodeLayout(
                        supervisor.read(in),
                        new NodeLayout.Directories(data.read(in).orElse(List.of())),
                        new NodeLayout.Directories(wal.read(in).orElse(List.of())),
                        config.read(in),
                        port.read(in));
    }

    private static Optional<List<String>> entries(NodeLayout.Directories directories) {
        return Optional.of(directories.entries()).filter(entries -> !entries.isEmpty());
    }

    private static Decoder<Optional<StatefulSetSpec>> statefulSet(Keys<StatefulSetSpec> keys) {
        var hidden = ", if a script or a configuration file hides it.";
        var namespace =
                keys.key("namespace", OBJECT_NAME, StatefulSetSpec::namespace)
                        .byDefault("default", "The namespace.");
        var name = keys.key("name", OBJECT_NAME, StatefulSetSpec::name).required("The name.");
        var image =
                keys.keyIf("image", WORD, StatefulSetSpec::image)
                        .optional("A Quorate image, which a restore runs on etcd's volumes.");
        var dataDir =
                keys.keyIf("dataDir", FILE, StatefulSetSpec::dataDir)
                        .optional("etcd's --data-dir" + hidden);
        var walDir =
                keys.keyIf("walDir", FILE, StatefulSetSpec::walDir)
                        .optional("etcd's --wal-dir" + hidden);
        var clusterToken =
                keys.keyIf("clusterToken", WORD, StatefulSetSpec::clusterToken)
                        .optional("etcd's --initial-cluster-token" + hidden);
        var kubeconfig =
                keys.keyIf("kubeconfig", FILE, StatefulSetSpec::kubeconfig)
                        .optional(
                                "Default: KUBECONFIG, ~/.kube/config, or the pod's service"
                                        + " account.");
        var context =
                keys.keyIf("context", WORD, StatefulSetSpec::context)
                        .optional("The kubeconfig context. Required if there are several.");
        return in ->
                name.read(in)
                        .map(given ->
                                new StatefulSetSpec(
                                        namespace.get(in),
                                        given,
                                        image.read(in),
                                        dataDir.read(in),
                                        walDir.read(in),
                                        clusterToken.read(in),
                                        kubeconfig.read(in),
                                        context.read(in)));
    }

    private static ValueType<String> matching(String pattern, String expected) {
        return text(
                        value -> {
                            if (!value.text().matches(pattern)) {
                                throw new IllegalArgumentException(
                                        Excerpt.of(value.text()) + " is not valid");
                            }
                            return value.text();
                        },
                        "use " + expected)
                .pattern("^" + pattern + "$");
    }

    private static Decoder<Optional<ClientCertificate>> client(Keys<ClientCertificate> keys) {
        var cert =
                keys.constraint("dependentRequired: {certFile: [keyFile], keyFile: [certFile]}")
                        .key("certFile", FILE, ClientCertificate::certFile)
                        .optional("The client certificate, if etcd requires one.");
        var key =
                keys.key("keyFile", FILE, ClientCertificate::keyFile)
                        .optional("The key of the client certificate.");
        return in ->
                cert.has(in) || key.has(in)
                        ? both(cert.require(in), key.require(in), ClientCertificate::new)
                        : Optional.empty();
    }

    private static Decoder<Optional<Login>> login(Keys<Login> keys) {
        var user = keys.key("user", USER, Login::user).required("A user with the root role.");
        var password =
                keys.key("passwordFile", FILE, Login::passwordFile)
                        .required("A file whose first line is the password.");
        return in -> both(user.read(in), password.read(in), Login::new);
    }

    private static <A, B, T> Optional<T> both(
            Optional<A> a, Optional<B> b, BiFunction<A, B, T> to) {
        return a.flatMap(first -> b.map(second -> to.apply(first, second)));
    }

    /// Rejects etcdctl's `name:password` without repeating it.
    private static String user(Scalar value) {
        if (value.text().isEmpty() || value.text().contains(":")) {
            throw new IllegalArgumentException("must be a user name without a password");
        }
        return value.text();
    }

    /// Parses an endpoint. The error does not repeat an invalid URL, which may contain a password.
    private static URI url(Scalar value) {
        var url = URL.matcher(value.text()).matches() ? URI.create(value.text()) : null;
        if (url == null || !Urls.hasHost(url) || Urls.port(url) < 1 || Urls.port(url) > PORT_MAX) {
            throw new IllegalArgumentException(
                    "is not of the form https://HOST:PORT or http://HOST:PORT");
        }
        return url;
    }

    /// Parses an absolute path. The error does not repeat the value, which may be a password that
    /// was put here by mistake.
    private static Path file(Scalar value) {
        if (!value.text().startsWith("/")) {
            throw new IllegalArgumentException("is not an absolute path");
        }
        return Path.of(value.text());
    }

    private static InstallationKind installation(Scalar value) {
        return Stream.of(InstallationKind.values())
                .filter(kind -> kind.label().equals(value.text()))
                .findFirst()
                .orElseThrow(() ->
                        new IllegalArgumentException(
                                Excerpt.of(value.text()) + " is not a known installation"));
    }
}
