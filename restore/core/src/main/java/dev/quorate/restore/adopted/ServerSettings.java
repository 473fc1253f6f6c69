package dev.quorate.restore.adopted;

import dev.quorate.io.InvalidYamlException;
import dev.quorate.io.YamlInput;
import dev.quorate.net.Urls;

import org.jspecify.annotations.Nullable;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The configuration of an etcd server, by flag name without dashes.
///
/// A setting that cannot be read never counts as absent, because etcd's default would take its
/// place. Methods then throw [IllegalArgumentException] with a reason that completes "it".
public record ServerSettings(Map<String, String> values) {
    static final String VARIABLE_PREFIX = "ETCD_";

    private static final Pattern FLAG = Pattern.compile("(?s)--?([\\w.-]+)(?:=(.*))?");

    /// Go gives the next argument to a flag that is not a boolean, even if it starts with a hyphen.
    private static final Pattern WITH_VALUE =
            Pattern.compile("name|initial-cluster(-token|-state)?|.*-(dir|file|urls)");

    /// Returns whether an argument has the form of a flag. A negative number does not.
    public static boolean isFlag(String argument) {
        return argument.matches("(?s)--?[A-Za-z].*");
    }

    /// Reads `ETCD_*` variables and the arguments after the program. Arguments take precedence.
    public static ServerSettings of(Map<String, String> variables, List<String> arguments) {
        var values = new HashMap<String, String>();
        variables.forEach((name, value) -> {
            if (name.startsWith(VARIABLE_PREFIX)) {
                String flag = name.substring(VARIABLE_PREFIX.length());
                values.put(flag.toLowerCase(Locale.ROOT).replace('_', '-'), value);
            }
        });
        for (var i = 0; i < arguments.size(); i++) {
            var flag = FLAG.matcher(arguments.get(i));
            if (!flag.matches()) {
                // Empty arguments at the end hide no setting.
                if (String.join("", arguments.subList(i, arguments.size())).isEmpty()) {
                    break;
                }
                throw new IllegalArgumentException(
                        "has an argument that is neither a flag nor its value (number %d)"
                                .formatted(i + 1));
            }
            String name = flag.group(1);
            boolean needsValue = WITH_VALUE.matcher(name).matches();
            if (flag.group(2) != null) {
                values.put(name, flag.group(2));
            } else if (i + 1 < arguments.size() && (needsValue || !isFlag(arguments.get(i + 1)))) {
                i++;
                values.put(name, arguments.get(i));
            } else {
                values.put(name, needsValue ? "" : "true");
            }
        }
        return new ServerSettings(values);
    }

    /// Reads the command, the arguments and the variables of a static pod's first container.
    public static ServerSettings ofManifest(String text) {
        List<?> containers =
                list(mapping(load(text, "is not valid YAML")).get("spec"), "containers");
        if (containers.isEmpty()) {
            throw new IllegalArgumentException("has no container");
        }
        Object container = containers.getFirst();
        var variables = new HashMap<String, String>();
        for (Object entry : list(container, "env")) {
            Map<?, ?> variable = mapping(entry);
            String name = scalar(variable.get("name"));
            if (name.startsWith(VARIABLE_PREFIX) && variable.containsKey("valueFrom")) {
                throw new IllegalArgumentException("sets %s with valueFrom".formatted(name));
            }
            variables.put(name, scalar(variable.get("value")));
        }
        List<String> arguments =
                Stream.of("command", "args")
                        .flatMap(field -> list(container, field).stream())
                        .map(ServerSettings::scalar)
                        .dropWhile(word -> !word.matches("(\\S*/)?etcd[\\w.-]*"))
                        .toList();
        if (arguments.isEmpty()) {
            throw new IllegalArgumentException("does not have etcd as a word of its command");
        }
        return of(variables, arguments.subList(1, arguments.size()));
    }

    /// Reads the YAML file of etcd's `--config-file`, or a configuration file of k3s or RKE2.
    ///
    /// @param problem the reason for a text that is not a YAML mapping
    public static ServerSettings ofYaml(String text, String problem) {
        Object document = load(text, problem);
        if (document != null && !(document instanceof Map)) {
            throw new IllegalArgumentException(problem);
        }
        Map<String, @Nullable Object> top = mapping(document);
        var values = new HashMap<String, String>();
        mapping(top.get("peer-transport-security"))
                .forEach((key, value) -> values.put("peer-" + key, scalar(value)));
        top.forEach((key, value) -> values.put(key, scalar(value)));
        mapping(top.get("client-transport-security"))
                .forEach((key, value) -> values.put(key, scalar(value)));
        return new ServerSettings(values);
    }

    private static @Nullable Object load(String text, String problem) {
        try {
            return YamlInput.firstDocument(text);
        } catch (InvalidYamlException invalid) {
            throw new IllegalArgumentException("%s (%s)".formatted(problem, invalid.getMessage()));
        }
    }

    /// Returns the entries of a mapping, with those that `<<` merges into it. Go's parser reads
    /// YAML 1.1, which has that key.
    private static Map<String, @Nullable Object> mapping(@Nullable Object node) {
        Map<String, @Nullable Object> entries = new HashMap<>();
        if (node instanceof Map<?, ?> map) {
            Object merged = map.get("<<");
            if (merged instanceof List<?> several) {
                several.reversed().forEach(each -> entries.putAll(mapping(each)));
            } else {
                entries.putAll(mapping(merged));
            }
            map.forEach((key, value) -> entries.put(String.valueOf(key), value));
            entries.remove("<<");
        }
        return entries;
    }

    private static List<?> list(@Nullable Object node, String key) {
        return mapping(node).get(key) instanceof List<?> list ? list : List.of();
    }

    private static String scalar(@Nullable Object node) {
        return node == null ? "" : node.toString();
    }

    public Optional<String> get(String name) {
        return Optional.ofNullable(values.get(name)).filter(value -> !value.isEmpty());
    }

    /// Returns the HTTP and HTTPS URLs of a setting, without Unix sockets.
    public List<URI> urls(String name) {
        return Arrays.stream(get(name).orElse("http://localhost:2379").split(",", -1))
                .map(String::strip)
                .filter(text -> !text.matches("unixs?:.*"))
                .map(text ->
                        url(text)
                                .orElseThrow(() ->
                                        new IllegalArgumentException(
                                                "has a URL in --%s that Quorate cannot parse"
                                                        .formatted(name))))
                .toList();
    }

    private static Optional<URI> url(String text) {
        try {
            // Go reads an empty host as all addresses.
            var url = new URI(text.replace("://:", "://0.0.0.0:"));
            if (!text.matches("https?://.*") || !Urls.hasHost(url)) {
                return Optional.empty();
            }
            return Optional.of(url);
        } catch (URISyntaxException e) {
            return Optional.empty();
        }
    }

    /// Returns whether clients must present a certificate. A trusted CA also makes etcd require
    /// client certificates (`client/pkg/transport/listener.go`).
    public boolean requiresClientCertificate() {
        return get("trusted-ca-file").isPresent() || enabled("client-cert-auth");
    }

    /// Returns whether a boolean is set to anything but one of Go's or YAML's words for false.
    public boolean enabled(String flag) {
        return get(flag).filter(value -> !value.matches("(?i)false|f|0|no|n|off")).isPresent();
    }
}
