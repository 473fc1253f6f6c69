package dev.quorate.manager.spec.codec;

import dev.quorate.manager.spec.SshTarget;
import dev.quorate.manager.spec.value.Excerpt;
import dev.quorate.manager.spec.yaml.Field;
import dev.quorate.manager.spec.yaml.IntegerText;
import dev.quorate.manager.spec.yaml.Section;
import dev.quorate.manager.spec.yaml.YamlNode.Scalar;

import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;

/// Decodes `spec.ssh` and the `ssh` section of a host. The values become arguments of OpenSSH,
/// which expands some characters and can pass them to a shell through `ProxyCommand`.
public final class SshDecoder {
    private static final Pattern HOST = Pattern.compile("[\\w:][\\w.:-]{0,252}");
    private static final Pattern USER = Pattern.compile("\\w[\\w.@-]{0,63}");
    private static final Pattern FILE = Pattern.compile("(/[\\w.@+=,-]+){1,64}");

    private static final Pattern DESTINATION =
            Pattern.compile(
                    "(?:(%s)@)?(?:\\[(%2$s)]|(\\w[\\w.-]*|%2$s))(?::([1-9]\\d{0,4}))?"
                            .formatted(USER, HOST));

    private SshDecoder() {}

    /// Parses `[USER@]HOST[:PORT]`, by the same rules as a spec.
    ///
    /// @throws IllegalArgumentException if the text or the path is invalid
    public static SshTarget parse(String text, Optional<Path> identityFile) {
        var parts = DESTINATION.matcher(text);
        if (!parts.matches()
                || (parts.group(4) != null && Integer.parseInt(parts.group(4)) > 65_535)) {
            throw new IllegalArgumentException(
                    Excerpt.of(text) + " is not of the form [USER@]HOST[:PORT]");
        }
        var key = identityFile.map(file -> file.toAbsolutePath().normalize());
        if (key.filter(file -> !FILE.matcher(file.toString()).matches()).isPresent()) {
            throw new IllegalArgumentException(
                    "the path of the SSH key must not contain spaces or special characters");
        }
        return new SshTarget(
                parts.group(parts.group(2) == null ? 3 : 2),
                Optional.ofNullable(parts.group(4)).map(Integer::valueOf),
                Optional.ofNullable(parts.group(1)),
                key,
                Optional.empty());
    }

    /// @param otherwise supplies the values that the section does not set
    static SshTarget target(Optional<Section> ssh, SshTarget otherwise) {
        return ssh.map(section ->
                        new SshTarget(
                                section.optional(
                                                "host",
                                                matching(HOST),
                                                "use an IP address, a DNS name or an alias from"
                                                        + " ~/.ssh/config")
                                        .orElse(otherwise.host()),
                                section.optional(
                                                "port",
                                                IntegerText.PORT,
                                                "use 1 to 65535, for example 22")
                                        .or(otherwise::port),
                                section.optional(
                                                "user",
                                                matching(USER),
                                                "use a login name, for example ops")
                                        .or(otherwise::user),
                                file(section, "identityFile").or(otherwise::identityFile),
                                file(section, "knownHosts").or(otherwise::knownHosts)))
                .orElse(otherwise);
    }

    private static Optional<Path> file(Section section, String key) {
        return section.optional(
                        key,
                        matching(FILE),
                        "use an absolute path without spaces or special characters")
                .map(Path::of);
    }

    private static Field.Rule<String> matching(Pattern allowed) {
        return (Scalar value) -> {
            if (!allowed.matcher(value.text()).matches()) {
                throw new IllegalArgumentException(Excerpt.of(value.text()) + " is not valid here");
            }
            return value.text();
        };
    }
}
