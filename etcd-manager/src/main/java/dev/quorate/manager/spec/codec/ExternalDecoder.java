package dev.quorate.manager.spec.codec;

import dev.quorate.manager.spec.ExternalSpec;
import dev.quorate.manager.spec.ExternalSpec.ClientCertificate;
import dev.quorate.manager.spec.ExternalSpec.Installation;
import dev.quorate.manager.spec.ExternalSpec.Login;
import dev.quorate.manager.spec.value.Excerpt;
import dev.quorate.manager.spec.yaml.Section;
import dev.quorate.manager.spec.yaml.SectionSchema;
import dev.quorate.manager.spec.yaml.YamlNode.Scalar;

import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Decodes `spec.external`.
final class ExternalDecoder {
    private static final Pattern URL =
            Pattern.compile("https?://([\\w.-]+|\\[[0-9A-Fa-f:.]+]):\\d{1,5}");
    private static final int PORT_MAX = 65_535;
    private static final String ENDPOINTS_REMEDY =
            "list client URLs, for example [\"https://192.0.2.11:2379\"]";
    private static final String FILE_REMEDY = "use an absolute path";

    private ExternalDecoder() {}

    /// Returns the settings, which are meaningful only if no problem was reported.
    static ExternalSpec settings(Section external) {
        var endpoints =
                external.requireList("endpoints", ExternalDecoder::url, ENDPOINTS_REMEDY)
                        .orElse(List.of());
        var schemes = endpoints.stream().map(URI::getScheme).distinct().toList();
        if (schemes.size() > 1) {
            external.refuse(
                    "endpoints", "mixes http and https", "use one scheme for all endpoints");
        } else if (schemes.equals(List.of("http")) && external.has("tls")) {
            external.refuse(
                    "tls", "has no effect on http endpoints", "use https endpoints, or remove it");
        }
        var tls = external.section("tls", SectionSchema.EXTERNAL_TLS);
        return new ExternalSpec(
                endpoints,
                tls.flatMap(files -> files.optional("caFile", ExternalDecoder::file, FILE_REMEDY)),
                tls.filter(files -> files.has("certFile") || files.has("keyFile"))
                        .flatMap(ExternalDecoder::client),
                external.section("auth", SectionSchema.EXTERNAL_AUTH)
                        .flatMap(ExternalDecoder::login),
                external.optional(
                                "installation",
                                ExternalDecoder::installation,
                                "use kubeadm, kubespray, k3s, rke2, debian or other")
                        .orElse(Installation.OTHER));
    }

    private static Optional<ClientCertificate> client(Section tls) {
        var certificate = tls.require("certFile", ExternalDecoder::file, FILE_REMEDY);
        var key = tls.require("keyFile", ExternalDecoder::file, FILE_REMEDY);
        return certificate.flatMap(
                file -> key.map(keyFile -> new ClientCertificate(file, keyFile)));
    }

    private static Optional<Login> login(Section auth) {
        var user =
                auth.require(
                        "user",
                        ExternalDecoder::user,
                        "use the name of an etcd user that has the root role");
        var password = auth.require("passwordFile", ExternalDecoder::file, FILE_REMEDY);
        return user.flatMap(name -> password.map(file -> new Login(name, file)));
    }

    /// Rejects etcdctl's `name:password` without repeating it.
    private static String user(Scalar value) {
        if (value.text().isEmpty() || value.text().contains(":")) {
            throw new IllegalArgumentException("must be a user name without a password");
        }
        return value.text();
    }

    /// Does not repeat an invalid URL, which may contain a password.
    private static URI url(Scalar value) {
        var url = URL.matcher(value.text()).matches() ? URI.create(value.text()) : null;
        if (url == null || url.getHost() == null || url.getPort() < 1 || url.getPort() > PORT_MAX) {
            throw new IllegalArgumentException(
                    "is not of the form https://HOST:PORT or http://HOST:PORT");
        }
        return url;
    }

    /// Does not repeat the value, which may be a password that was put here by mistake.
    private static Path file(Scalar value) {
        if (!value.text().startsWith("/")) {
            throw new IllegalArgumentException("is not an absolute path");
        }
        return Path.of(value.text());
    }

    private static Installation installation(Scalar value) {
        return Stream.of(Installation.values())
                .filter(kind -> kind.label().equals(value.text()))
                .findFirst()
                .orElseThrow(() ->
                        new IllegalArgumentException(
                                Excerpt.of(value.text()) + " is not a known installation"));
    }
}
