package dev.quorate.app.notify;

import dev.quorate.manager.spec.yaml.Section;
import dev.quorate.manager.spec.yaml.YamlNode.Scalar;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The options of `daemon run`, from `daemon.yaml` or from flags. Paths are absolute.
public record DaemonOptions(
        Optional<String> listen,
        List<String> identities,
        Optional<Tls> tls,
        Optional<String> logFormat) {
    static final DaemonOptions NONE =
            new DaemonOptions(Optional.empty(), List.of(), Optional.empty(), Optional.empty());

    /// The PEM files for HTTPS.
    public record Tls(String certFile, String keyFile) {}

    static DaemonOptions decode(Section root) {
        return new DaemonOptions(
                root.optional(
                        "listen",
                        value -> matching(value, "off|.+:\\d+"),
                        "use ADDRESS:PORT or off"),
                root.field("identities")
                        .flatMap(_ ->
                                root.requireList(
                                        "identities",
                                        value -> matching(value, "/.+"),
                                        "list absolute paths"))
                        .orElse(List.of()),
                root.section("tls", DaemonConfig.schema("tls", "certFile", "keyFile"))
                        .map(tls -> new Tls(path(tls, "certFile"), path(tls, "keyFile"))),
                root.optional(
                        "logFormat", value -> matching(value, "text|json"), "use text or json"));
    }

    private static String path(Section section, String key) {
        return section.require(key, value -> matching(value, "/.+"), "use an absolute path")
                .orElse("");
    }

    /// Returns the value if it matches the pattern. The error does not repeat the value, which may
    /// be a key that was put here by mistake.
    private static String matching(Scalar value, String pattern) {
        if (!value.text().matches(pattern)) {
            throw new IllegalArgumentException("is not valid");
        }
        return value.text();
    }

    /// Takes the options that are not set here from `stored`.
    public DaemonOptions or(DaemonOptions stored) {
        return new DaemonOptions(
                listen.or(stored::listen),
                identities.isEmpty() ? stored.identities : identities,
                tls.or(stored::tls),
                logFormat.or(stored::logFormat));
    }

    /// Returns one line of YAML for each option that is set.
    public List<String> lines() {
        var lines = new ArrayList<String>();
        listen.ifPresent(address -> lines.add("listen: " + quoted(address)));
        if (!identities.isEmpty()) {
            lines.add("identities: " + identities.stream().map(DaemonOptions::quoted).toList());
        }
        tls.ifPresent(files ->
                lines.add(
                        "tls: {certFile: %s, keyFile: %s}"
                                .formatted(quoted(files.certFile), quoted(files.keyFile))));
        logFormat.ifPresent(format -> lines.add("logFormat: " + format));
        return lines;
    }

    private static String quoted(String text) {
        return '"' + text.replaceAll("[\\\\\"]", "\\\\$0") + '"';
    }
}
