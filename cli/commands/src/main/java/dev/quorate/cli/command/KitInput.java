package dev.quorate.cli.command;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.RemedyRenderer;
import dev.quorate.app.kit.KitReader;
import dev.quorate.app.kit.KitStore;
import dev.quorate.app.kit.RecoveryKit;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.option.TrustOption;
import dev.quorate.manager.spec.value.StoreAddress;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The `--recovery-kit` of the commands that read a kit. No command declares it: the command tree
/// adds it, and it supplies the values of `-c`, `--store`, `--trust` and `--identity` before the
/// command runs.
public final class KitInput {

    static final String NAME = "--recovery-kit";

    @Option(
            names = NAME,
            paramLabel = "FILE",
            converter = IdentityOption.FileName.class,
            description =
                    "Recovery kit that supplies the cluster name, the store, the fingerprint and"
                            + " the identities. For a cluster in the state directory, it supplies"
                            + " only the name and the identities.")
    private @Nullable Path file;

    private KitInput() {}

    /// Adds the option to a command that has one of the options that a kit replaces.
    public static CommandLine addTo(CommandLine line) {
        CommandSpec spec = line.getCommandSpec();
        boolean replaces =
                Stream.of("--store", "--trust", "--identity")
                        .anyMatch(name -> spec.findOption(name) != null);
        // A command that writes a kit has its own option.
        if (replaces
                && spec.findOption(NAME) == null
                && line.<BaseCommand>getCommand().takesKit()) {
            line.addMixin("kit", new KitInput());
        }
        return line;
    }

    /// Returns an option as it was given, for a suggested command. A placeholder stands for a kit's
    /// pipe, which ends with this command.
    public static List<String> repeated(OptionSpec option) {
        String name = option.longestName();
        var words = new ArrayList<String>();
        for (String value : option.originalStringValues()) {
            boolean pipe = name.equals(NAME) && RecoveryKit.isPipe(Path.of(value));
            words.addAll(pipe ? RemedyRenderer.UNKNOWN_KIT : List.of(name, value));
        }
        return words;
    }

    /// Returns the mixins of a type, including those of other mixins.
    static <T> Stream<T> mixins(CommandSpec spec, Class<T> type) {
        if (type.isInstance(spec.userObject())) {
            return Stream.of(type.cast(spec.userObject()));
        }
        return spec.mixins().values().stream().flatMap(mixin -> mixins(mixin, type));
    }

    /// Reads the kit, if one was given, and passes its values to the command's other options.
    Optional<RecoveryKit> supply(BaseCommand command) throws IOException {
        if (file == null) {
            return Optional.empty();
        }
        RecoveryKit kit = RecoveryKit.read(file);
        CommandSpec spec = command.spec;
        boolean ofSource = SourceClusterOption.of(spec.commandLine()).isPresent();
        supplyName(command, ofSource ? SourceClusterOption.NAME : "-c", kit.cluster());
        mixins(spec, IdentityOption.class).forEach(option -> option.addFromKit(kit.identities()));
        if (spec.findOption("--store") == null) {
            return Optional.of(kit);
        }

        // An outdated kit must not lead a restore to an old store, or make it trust an old key.
        KitReader reader = command.services().kitReader();
        if (ofSource
                ? reader.hasKeyOf(kit)
                : !command.replacesState() && reader.isInState(kit, command.terminal())) {
            return Optional.of(kit);
        }
        StoreAddress store = reader.store(kit);
        mixins(spec, StoreOptions.class).forEach(option -> option.defaultFromKit(store));
        mixins(spec, TrustOption.class).forEach(option -> option.addFromKit(kit.fingerprint()));
        checkForMove(command, kit, store);
        if (restoresFromTheKitsStore(spec)) {
            command.services().kitCheck().warnIfAbandoned(kit, store, command.terminal());
        }
        return Optional.of(kit);
    }

    /// Refuses the kit's store if the backups have moved and the command needs the newest ones.
    /// Otherwise, a move is a warning.
    private static void checkForMove(BaseCommand command, RecoveryKit kit, StoreAddress ofKit)
            throws IOException {
        CommandLine line = command.spec.commandLine();
        StoreOptions options = mixins(command.spec, StoreOptions.class).findFirst().orElseThrow();
        StoreAddress address = options.addressOr(ofKit, line);
        List<String> trusted =
                mixins(command.spec, TrustOption.class)
                        .flatMap(option -> option.fingerprints().stream())
                        .toList();

        KitStore kitStore = command.services().kitStore();
        if (command.needsNewestBackups() && !line.getParseResult().hasMatchedOption("--store")) {
            kitStore.requireCurrent(kit, address, trusted, command.terminal());
        } else {
            kitStore.warnIfMoved(kit, address, trusted, command.terminal());
        }
    }

    /// Only the commands that make changes have `--dry-run`.
    private static boolean restoresFromTheKitsStore(CommandSpec spec) {
        ParseResult given = spec.commandLine().getParseResult();
        return spec.findOption("--dry-run") != null
                && !given.hasMatchedOption("--store")
                && !given.hasMatchedOption("--store-time");
    }

    private static void supplyName(BaseCommand command, String optionName, String name) {
        OptionSpec option = command.spec.findOption(optionName);
        if (option == null) {
            return;
        }
        String given = option.getValue();
        if (given != null && !given.equals(name)) {
            String problem =
                    "the recovery kit is for cluster \"%s\", but %s names \"%s\""
                            .formatted(name, optionName, given);
            if (optionName.equals("-c")
                    && command.spec.commandLine().getParseResult().hasMatchedOption("--in-place")) {
                throw ErrorCode.USAGE.error(
                        problem,
                        Remedy.check("pass the kit of cluster " + given)
                                .or(
                                        Remedy.repeat()
                                                .with("--from-cluster", name)
                                                .comment(
                                                        "if %s is to get the data of %s"
                                                                .formatted(given, name))));
            }
            throw command.usageError(problem);
        }
        option.setValue(name);
    }
}
