package dev.quorate.manager.spec.codec;

import static dev.quorate.manager.spec.codec.ValueType.PORT;
import static dev.quorate.manager.spec.codec.ValueType.require;

import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.SshTarget;
import dev.quorate.manager.spec.codec.Keys.Decoder;
import dev.quorate.manager.spec.value.Excerpt;
import dev.quorate.manager.spec.yaml.Field;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;

/// Declares `spec.ssh` and the `ssh` section of a host. The values become arguments of OpenSSH,
/// which expands some characters and can pass them to a shell through `ProxyCommand`.
public final class SshFormat {
    private static final Pattern HOST = Pattern.compile("[\\w:][\\w.:-]{0,252}");
    private static final Pattern USER = Pattern.compile("\\w[\\w.@-]{0,63}");
    private static final Pattern FILE = Pattern.compile("(/[\\w.@+=,-]+){1,64}");

    private static final Pattern DESTINATION =
            Pattern.compile(
                    "(?:(%s)@)?(?:\\[(%2$s)]|(\\w[\\w.-]*|%2$s))(?::([1-9]\\d{0,4}))?"
                            .formatted(USER, HOST));

    private SshFormat() {}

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

    /// Declares the key that only the section of a host has.
    static Key<String> destination(Keys<String> keys) {
        var type =
                matching(
                        HOST,
                        text -> text,
                        "use an IP address, a DNS name or an alias from ~/.ssh/config");
        return keys.key("host", type, host -> host)
                .optional("The SSH destination. Default: the address.");
    }

    /// Returns a decoder of targets that have no host.
    static Decoder<SshTarget> declare(Keys<SshTarget> keys) {
        var login = matching(USER, text -> text, "use a login name, for example ops");
        var file =
                matching(
                        FILE,
                        Path::of,
                        "use an absolute path without spaces or special characters");
        var port =
                keys.keyIf("port", PORT.example("22"), SshTarget::port).optional("The SSH port.");
        var user =
                keys.keyIf("user", login, SshTarget::user)
                        .optional("root, or a user with passwordless sudo.");
        var key =
                keys.keyIf("identityFile", file, SshTarget::identityFile)
                        .optional("A private key without a passphrase.");
        var known =
                keys.keyIf("knownHosts", file, SshTarget::knownHosts)
                        .optional("The file with the trusted host keys.");
        return in -> new SshTarget("", port.read(in), user.read(in), key.read(in), known.read(in));
    }

    /// Returns the settings that all servers share, so that a host added to a copy of the spec gets
    /// them too.
    static SshTarget common(ClusterSpec spec) {
        var all = spec.accessibleHosts().stream().flatMap(host -> host.ssh().stream()).toList();
        return new SshTarget(
                "",
                common(all, SshTarget::port),
                common(all, SshTarget::user),
                common(all, SshTarget::identityFile),
                common(all, SshTarget::knownHosts));
    }

    private static <T> Optional<T> common(
            List<SshTarget> all, Function<SshTarget, Optional<T>> setting) {
        var values = all.stream().map(setting).distinct().toList();
        return values.size() == 1 ? values.getFirst() : Optional.empty();
    }

    /// Returns the settings that a host does not inherit.
    static SshTarget own(SshTarget target, SshTarget common) {
        return new SshTarget(
                target.host(),
                unlessShared(target.port(), common.port()),
                unlessShared(target.user(), common.user()),
                unlessShared(target.identityFile(), common.identityFile()),
                unlessShared(target.knownHosts(), common.knownHosts()));
    }

    private static <T> ValueType<T> matching(
            Pattern allowed, Function<String, T> to, String remedy) {
        Field.Rule<T> rule =
                value ->
                        to.apply(
                                require(
                                        allowed.matcher(value.text()).matches(),
                                        value,
                                        "is not valid here"));
        return ValueType.text(rule, remedy).pattern("^" + allowed + "$");
    }

    private static <T> Optional<T> unlessShared(Optional<T> own, Optional<T> common) {
        return common.isPresent() ? Optional.empty() : own;
    }
}
