package dev.quorate.manager.spec.codec;

import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.ResourceUsage;
import dev.quorate.manager.spec.yaml.SpecProblem;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;

/// The text of a spec, with helpers to edit and read it in tests.
public record SpecText(String text) {
    public static final Path DEFAULT_STORE = Path.of("/var/lib/quorate/store");

    private static final Pattern CODE_POINT = Pattern.compile("\\\\u\\{([0-9A-F]+)}");

    public static SpecText good() {
        return new SpecText(resource("good.yaml"));
    }

    public static String resource(String name) {
        try (var in =
                Objects.requireNonNull(
                        SpecText.class.getResourceAsStream("/dev/quorate/manager/spec/" + name),
                        name)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Resolves Java escapes and code points written in braces.
    public static String unescaped(String text) {
        return CODE_POINT
                .matcher(text)
                .replaceAll(hex -> Character.toString(Integer.parseInt(hex.group(1), 16)))
                .translateEscapes();
    }

    public SpecText with(String found, String instead) {
        if (!text.contains(found)) {
            throw new IllegalArgumentException("not in the spec: " + found);
        }
        var at = text.indexOf(found);
        return new SpecText(text.substring(0, at) + instead + text.substring(at + found.length()));
    }

    SpecResult read() {
        return read(SpecOrigin.USER);
    }

    SpecResult read(SpecOrigin author) {
        return ResourceUsage.withBoundedMemory(
                () -> new SpecReader(DEFAULT_STORE).read("spec.yaml", text, author));
    }

    public ManagedSpec spec() {
        return (ManagedSpec) read().orThrow();
    }

    /// Returns the reported problems without the file name.
    public List<String> problems() {
        return switch (read()) {
            case SpecResult.Valid(var spec) -> List.of();
            case SpecResult.Invalid(var file, var problems, var further) ->
                    problems.stream()
                            .map(SpecProblem::toString)
                            .map(line -> line.substring(file.length() + 1).strip())
                            .toList();
        };
    }
}
