package dev.quorate.restore.adopted;

import dev.quorate.net.Urls;

import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/// The configuration of an etcd server, by flag name without dashes.
public record ServerSettings(Map<String, String> values) {
    private static final Pattern VARIABLE =
            Pattern.compile("\\s*(?:export )?ETCD_(\\w+)=([\"']?)(.*?)\\2\\s*");
    private static final Pattern FLAG = Pattern.compile("--?([\\w-]+)(?:=(.*))?");

    /// Go gives the next argument to a flag that is not a boolean, even if it starts with a hyphen.
    private static final Pattern WITH_VALUE =
            Pattern.compile("name|initial-cluster(-token|-state)?|.*-(dir|file|urls)");

    /// Returns whether an argument has the form of a flag. A negative number does not.
    public static boolean isFlag(String argument) {
        return argument.matches("(?s)--?[A-Za-z].*");
    }

    /// Reads `ETCD_*` variables and arguments. Arguments take precedence.
    public static ServerSettings of(List<String> variables, List<String> arguments) {
        var values = new HashMap<String, String>();
        for (var line : variables) {
            var variable = VARIABLE.matcher(line);
            if (variable.matches()) {
                values.put(
                        variable.group(1).toLowerCase(Locale.ROOT).replace('_', '-'),
                        variable.group(3));
            }
        }
        for (var i = 0; i < arguments.size(); i++) {
            var flag = FLAG.matcher(arguments.get(i));
            if (flag.matches()) {
                String name = flag.group(1);
                boolean needsValue = WITH_VALUE.matcher(name).matches();
                if (flag.group(2) != null) {
                    values.put(name, flag.group(2));
                } else if (i + 1 < arguments.size()
                        && (needsValue || !isFlag(arguments.get(i + 1)))) {
                    i++;
                    values.put(name, arguments.get(i));
                } else {
                    values.put(name, needsValue ? "" : "true");
                }
            }
        }
        return new ServerSettings(values);
    }

    /// Reads a file of variables, or a static pod manifest with one argument per line.
    public static ServerSettings ofLines(String text) {
        var lines = text.lines().toList();
        var arguments = new ArrayList<String>();
        boolean afterBareFlag = false;
        for (String line : lines) {
            String word = line.replaceAll("^\\s*- |[\"']", "").strip();
            if (word.startsWith("--") || (afterBareFlag && line.strip().startsWith("- "))) {
                arguments.add(word);
            }
            afterBareFlag = word.matches("--[\\w-]+");
        }
        return of(lines, arguments);
    }

    /// Reads the YAML file of `--config-file`.
    ///
    /// @return empty if the text is not valid YAML
    public static Optional<ServerSettings> ofYaml(String text) {
        var values = new HashMap<String, String>();
        try {
            var load = new Load(LoadSettings.builder().setAllowDuplicateKeys(true).build());
            if (load.loadFromString(text) instanceof Map<?, ?> top) {
                var client =
                        top.get("client-transport-security") instanceof Map<?, ?> map
                                ? map
                                : Map.of();
                if (top.get("peer-transport-security") instanceof Map<?, ?> peer) {
                    peer.forEach((key, value) ->
                            values.put("peer-" + key, value == null ? "" : value.toString()));
                }
                for (var map : List.<Map<?, ?>>of(top, client)) {
                    map.forEach((key, value) ->
                            values.put(String.valueOf(key), value == null ? "" : value.toString()));
                }
            }
        } catch (YamlEngineException e) {
            return Optional.empty();
        }
        return Optional.of(new ServerSettings(values));
    }

    public Optional<String> get(String name) {
        return Optional.ofNullable(values.get(name)).filter(value -> !value.isEmpty());
    }

    /// Returns the HTTP and HTTPS URLs of a setting, without Unix sockets.
    public List<URI> urls(String name) {
        return Arrays.stream(get(name).orElse("http://localhost:2379").split(",", -1))
                .flatMap(text -> url(text.strip()).stream())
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

    public boolean enabled(String flag) {
        return get(flag).filter(value -> value.matches("(?i)true|t|1")).isPresent();
    }
}
