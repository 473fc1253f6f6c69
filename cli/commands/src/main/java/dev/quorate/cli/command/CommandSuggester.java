package dev.quorate.cli.command;

import dev.quorate.NeededKey;
import dev.quorate.OperatorException;
import dev.quorate.RemedyRenderer;
import dev.quorate.RemedyRenderer.KitStatus;
import dev.quorate.ShellText;
import dev.quorate.app.Clusters;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.manager.control.Cluster;

import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// Gives the [RemedyRenderer] what only the command line knows: the arguments of the running
/// command, and its identity files.
record CommandSuggester(CommandLine commandLine, Environment environment)
        implements RemedyRenderer.RunningCommand {
    private static final String IDENTITY = "--identity";
    private static final String TRUST = "--trust";

    /// The options whose suggested value replaces the given one.
    private static final Set<String> REPLACED =
            Set.of(IDENTITY, TRUST, "--files-at", "--to-backup", "--on-conflict");

    /// Returns the quoted arguments without the options that answer or suppress a prompt. A
    /// suggested command may run much later, when its plan has changed, so it must ask again.
    String argumentsWithout(Set<String> options) {
        List<String> words = wordsWithout(options);
        // Journals and locks store the result. The renderer puts the path back.
        for (int i = 0; i < words.size() && recoveryKit().isPresent(); i++) {
            if (words.get(i).startsWith(KitInput.NAME + "=")) {
                words.set(i, KitInput.NAME);
                words.add(i + 1, "FILE");
            } else if (words.get(i).equals(KitInput.NAME)) {
                words.set(i + 1, "FILE");
            }
        }
        return ShellText.arguments(words).strip();
    }

    /// @param options the options with a value to omit as well
    List<String> wordsWithout(Set<String> options) {
        var kept = new ArrayList<String>();
        var words = commandLine.getParseResult().originalArgs().iterator();
        while (words.hasNext()) {
            var word = words.next();
            var name = word.split("=", 2)[0];
            if (word.equals("--")) {
                kept.add(word);
                words.forEachRemaining(kept::add);
            } else if (name.equals("--confirm") || options.contains(name)) {
                if (word.equals(name) && words.hasNext()) {
                    words.next();
                }
            } else if (!name.matches("--yes|-y|--no-input")) {
                // Short options can be combined, as in -vy.
                kept.add(word.replaceFirst("^(-v*)y", "$1"));
            }
        }
        kept.replaceAll(this::withRepeatableKit);
        return kept;
    }

    /// Returns a word of the command line, with the kit as [KitInput#repeated] has it.
    private String withRepeatableKit(String word) {
        OptionSpec kit = commandLine.getParseResult().matchedOption(KitInput.NAME);
        if (kit == null) {
            return word;
        }
        String path = kit.originalStringValues().getFirst();
        if (word.equals(KitInput.NAME + "=" + path)) {
            return KitInput.NAME + "=" + recoveryKit().orElseThrow();
        }
        return word.equals(path) ? recoveryKit().orElseThrow() : word;
    }

    @Override
    public List<String> repeatedWith(List<String> added) {
        OptionSpec option =
                added.isEmpty() ? null : commandLine.getCommandSpec().findOption(added.getFirst());
        if (option == null || (option.arity().max() == 0 && !offers(added))) {
            return wordsWithout(Set.of());
        }
        String name = option.longestName();
        List<String> words = wordsWithout(REPLACED.contains(name) ? Set.of(name) : Set.of());
        // A command has one target.
        if (name.equals("--to-revision")) {
            words =
                    wordsWithout(
                            Set.of(
                                    name,
                                    "--revisions",
                                    "--to-time",
                                    "--until",
                                    "--before-delete",
                                    "--deleted-before"));
            words.remove("--latest");
        }
        if (name.equals("--from-revision")) {
            words = wordsWithout(Set.of(name, "--revisions", "--from-time", "--since"));
        }
        // One reason covers all overrides.
        int reason = added.indexOf("--reason");
        boolean hasReason =
                reason >= 0 && commandLine.getParseResult().hasMatchedOption("--reason");
        return Stream.concat(
                        words.stream(), added.stream().limit(hasReason ? reason : added.size()))
                .toList();
    }

    @Override
    public boolean offers(List<String> added) {
        OptionSpec found = commandLine.getCommandSpec().findOption(added.getFirst());
        if (found == null) {
            return false;
        }
        // Each safety check has its own override.
        if (added.getFirst().equals("--override")) {
            return !found.originalStringValues().contains(added.get(1));
        }
        // LINEAGE@R takes the place of R.
        return found.originalStringValues().stream()
                .allMatch(given -> added.size() > 1 && added.get(1).endsWith("@" + given));
    }

    /// Returns the renderer for commands that use the store in the spec.
    RemedyRenderer renderer() {
        return renderer(List.of(), List.of());
    }

    private RemedyRenderer renderer(List<String> store, List<String> storeTime) {
        var access = new RemedyRenderer.Access(store, storeTime, identities(), trust());
        var machine = environment.services().machine();
        return new RemedyRenderer(
                machine.place(),
                machine.stateVariables(),
                this::backupKey,
                access,
                Optional.of(this));
    }

    RemedyRenderer rendererForSameStore() {
        return KitInput.mixins(commandLine.getCommandSpec(), StoreOptions.class)
                .findFirst()
                .map(store -> renderer(store.location(), store.timeArguments()))
                .orElseGet(this::renderer);
    }

    @Override
    public boolean concerns(String cluster) {
        Optional<String> source = SourceClusterOption.of(commandLine);
        if (source.isPresent()) {
            // If both have one name, a command for the target must not get the source's store.
            return source.get().equals(cluster) && !source.equals(namedCluster());
        }
        return namedCluster().map(cluster::equals).orElse(true);
    }

    @Override
    public boolean repeatsVariables() {
        return environment.repeatsVariables();
    }

    @Override
    public Optional<String> changedCluster() {
        return given("--as").stream().skip(1).findFirst().or(this::namedCluster);
    }

    /// Returns the value of `-c`, which may be from a recovery kit.
    private Optional<String> namedCluster() {
        OptionSpec option = commandLine.getCommandSpec().findOption("--cluster");
        return option == null ? Optional.empty() : Optional.ofNullable(option.getValue());
    }

    @Override
    public Optional<String> recoveryKit() {
        return given(KitInput.NAME).stream().skip(1).findFirst();
    }

    @Override
    public boolean readsKit() {
        return KitInput.mixins(commandLine.getCommandSpec(), KitInput.class).findAny().isPresent();
    }

    @Override
    public KitStatus kitStatus(Optional<String> name) {
        Clusters clusters = environment.services().clusters();
        try (Cluster cluster = clusters.open(name.or(this::namedCluster).orElse(null))) {
            return cluster.state().hasRecoveryKit() ? KitStatus.WRITTEN : KitStatus.NONE;
        } catch (OperatorException | IOException _) {
            return KitStatus.UNKNOWN;
        } finally {
            clusters.close();
        }
    }

    private List<String> identities() {
        String inherited = environment.variables().getOrDefault(IdentityOption.VARIABLE, "");
        if (given(IDENTITY).isEmpty() && !inherited.isEmpty() && !AgeIdentities.isKey(inherited)) {
            return List.of(IDENTITY, inherited);
        }
        return given(IDENTITY);
    }

    private List<String> trust() {
        if (commandLine.getCommand() instanceof BaseCommand command && command.unverified()) {
            return List.of(TRUST, "FINGERPRINT");
        }
        return given(TRUST);
    }

    private List<String> given(String option) {
        var given = commandLine.getParseResult().matchedOption(option);
        return given == null ? List.of() : KitInput.repeated(given);
    }

    /// The renderer replaces an identity with the kit if the cluster has one.
    private NeededKey backupKey(String name) {
        var services = environment.services();
        try {
            if (!services.clusters().encryptsBackups(name)) {
                return NeededKey.UNENCRYPTED;
            }
            return services.daemonIdentities().savedFor(name).any()
                    ? NeededKey.SAVED
                    : NeededKey.IDENTITY;
        } catch (OperatorException | IOException _) {
            // The suggested command asks for an identity if it needs one.
            return NeededKey.UNENCRYPTED;
        } finally {
            services.clusters().close();
        }
    }
}
