package dev.quorate.cli.option;

import dev.quorate.RemedyRenderer;
import dev.quorate.backup.encryption.AgeIdentities;

import picocli.CommandLine.IDefaultValueProvider;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/// The option that supplies private keys for encrypted backups.
public final class IdentityOption {
    public static final String VARIABLE = "QUORATE_IDENTITY";

    @Option(
            names = "--identity",
            paramLabel = "FILE",
            converter = FileName.class,
            description =
                    "Identity file from age-keygen that decrypts the backups (default:"
                            + " QUORATE_IDENTITY, or the one that daemon install has saved)."
                            + " Repeatable.")
    private List<Path> files = new ArrayList<>();

    private AgeIdentities ofKit = AgeIdentities.NONE;
    private Supplier<AgeIdentities> saved = () -> AgeIdentities.NONE;

    /// Returns the provider that takes this option's default from `QUORATE_IDENTITY`.
    public static IDefaultValueProvider defaults(Map<String, String> variables) {
        var file = variables.getOrDefault(VARIABLE, "");
        return argument ->
                !file.isEmpty()
                                && argument instanceof OptionSpec option
                                && option.longestName().equals("--identity")
                        ? file
                        : null;
    }

    public List<Path> files() {
        return List.copyOf(files);
    }

    /// Adds the identities of a recovery kit.
    public void addFromKit(AgeIdentities identities) {
        ofKit = identities;
    }

    /// Sets the identities that apply if neither this option nor a kit gives any.
    public void defaultTo(Supplier<AgeIdentities> identities) {
        saved = identities;
    }

    /// Returns the option as command-line arguments, if it was given. A kit has a placeholder for
    /// its path, because journals store these arguments.
    public List<String> arguments() {
        var arguments = new ArrayList<String>();
        if (ofKit.any()) {
            arguments.addAll(RemedyRenderer.UNKNOWN_KIT);
        }
        files.forEach(file -> arguments.addAll(List.of("--identity", file.toString())));
        return arguments;
    }

    public AgeIdentities identities() throws IOException {
        AgeIdentities given = AgeIdentities.read(files.toArray(Path[]::new)).and(ofKit);
        return given.any() ? given : saved.get();
    }

    /// Rejects a key before any message, suggested command or journal entry can repeat it.
    public static final class FileName implements ITypeConverter<Path> {
        @Override
        public Path convert(String value) {
            if (AgeIdentities.isKey(value)) {
                throw new TypeConversionException(
                        "expected the name of a file, not the key itself");
            }
            return Path.of(value);
        }
    }
}
