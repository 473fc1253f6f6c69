package dev.quorate;

import dev.quorate.RemedyStep.Kind;
import dev.quorate.RemedyStep.Place;
import dev.quorate.Subcommand.StoreUse;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Completes a [Remedy], so that its commands run as printed.
///
/// It keeps the steps for this place, adds the store's options, `--identity` and `--trust` or the
/// recovery kit, spells out the running command, and removes repeats. A remedy can be rendered
/// again by a caller that knows more.
///
/// @param variables the assignments that select the state, if the reader's shell may lack them
/// @param keys the key for the backups of the named cluster
/// @param running the command whose output has the remedy; empty in the daemon
public record RemedyRenderer(
        Place place,
        List<String> variables,
        Function<String, NeededKey> keys,
        Access access,
        Optional<RunningCommand> running) {
    /// Stands for the recovery kit wherever a command is stored, because its path must not be.
    public static final List<String> UNKNOWN_KIT = List.of("--recovery-kit", "FILE");

    static final List<String> UNKNOWN_IDENTITY = List.of("--identity", "FILE");

    /// The options with which the running command has opened the backups. Each list has names and
    /// values.
    public record Access(
            List<String> store,
            List<String> storeTime,
            List<String> identities,
            List<String> trust) {
        public static final Access NONE = new Access(List.of(), List.of(), List.of(), List.of());
    }

    /// The command that [Remedy#repeat] stands for.
    public interface RunningCommand {
        /// Returns the words after `quorate` that run the command again.
        ///
        /// @param added an option and its values; may be empty
        List<String> repeatedWith(List<String> added);

        /// Returns whether the command has an option, and was run without it. A repeatable option
        /// may have had other values.
        ///
        /// @param added the option and its values
        boolean offers(List<String> added);

        /// Returns false if the next command inherits the variables of this one.
        boolean repeatsVariables();

        /// Returns the cluster that the command creates or acts on, if it was named.
        Optional<String> changedCluster();

        /// Returns false if the command's store options and kit are for another cluster.
        boolean concerns(String cluster);

        /// Returns the path that the command was given with `--recovery-kit`.
        Optional<String> recoveryKit();

        /// Returns whether the command accepts a kit in place of other options.
        boolean readsKit();

        /// @param cluster empty for the command's own cluster
        KitStatus kitStatus(Optional<String> cluster);
    }

    /// What the state knows about a cluster's recovery kit.
    public enum KitStatus {
        WRITTEN,
        NONE,
        /// The cluster is not in the state.
        UNKNOWN
    }

    /// Returns a renderer that knows only where Quorate is running.
    public static RemedyRenderer at(Place place) {
        return new RemedyRenderer(
                place, List.of(), _ -> NeededKey.UNENCRYPTED, Access.NONE, Optional.empty());
    }

    /// Asks for an identity if the backups are encrypted. A later renderer may know better.
    public RemedyRenderer encrypted(boolean backupsEncrypted) {
        return withKey(backupsEncrypted ? NeededKey.IDENTITY : NeededKey.UNENCRYPTED);
    }

    public RemedyRenderer withKey(NeededKey key) {
        return new RemedyRenderer(place, variables, _ -> key, access, running);
    }

    /// @param assignments quoted words, such as `QUORATE_HOME=/srv/quorate`
    public RemedyRenderer withVariables(List<String> assignments) {
        return new RemedyRenderer(place, assignments, keys, access, running);
    }

    public Remedy render(Remedy remedy) {
        boolean namesKit = remedy.steps().stream().anyMatch(KitAdvice::namesKit);
        var rendered = new LinkedHashSet<RemedyStep>();
        for (RemedyStep step : remedy.steps()) {
            if (!applies(step)) {
                continue;
            }
            RemedyStep completed = complete(step).only(Place.ANYWHERE);
            if (running.isPresent()) {
                rendered.addAll(new KitAdvice(running.get()).steps(completed, namesKit));
            } else {
                rendered.add(completed);
            }
        }
        return new Remedy(List.copyOf(rendered));
    }

    private boolean applies(RemedyStep step) {
        if (!step.place().includes(place)) {
            return false;
        }
        // An option is no alternative if the command lacks it, or has just failed with it.
        if (step.kind() == RemedyStep.Kind.REPEAT
                && step.alternative()
                && running.isPresent()
                && !step.arguments().isEmpty()) {
            return running.get().offers(step.arguments());
        }
        return true;
    }

    private RemedyStep complete(RemedyStep step) {
        return switch (step.kind()) {
            case QUORATE -> forAnotherShell(withAccess(withCluster(step)));
            case RERUN -> forAnotherShell(step);
            case REPEAT -> forAnotherShell(repeated("quorate", step));
            // sudo drops the shell's variables.
            case REPEAT_AS_ROOT -> repeated("sudo " + assignments() + "quorate", step);
            case SHELL, CHECK -> step;
        };
    }

    /// Names the cluster for code that does not know it, such as a lock or a host. The name of a
    /// new cluster is the operator's choice.
    private RemedyStep withCluster(RemedyStep step) {
        if (running.isEmpty()
                || !step.cluster().equals(Optional.of("NAME"))
                || step.runs(Subcommand.CLUSTER_CREATE)
                || step.runs(Subcommand.CLUSTER_ADOPT)) {
            return step;
        }
        return step.withCluster(running.get().changedCluster());
    }

    private RemedyStep forAnotherShell(RemedyStep step) {
        boolean inherited = running.isPresent() && !running.get().repeatsVariables();
        if (inherited || !step.text().startsWith("quorate ")) {
            return step;
        }
        return step.withText(assignments() + step.text());
    }

    private String assignments() {
        return variables.stream().map(each -> each + " ").collect(Collectors.joining());
    }

    private RemedyStep repeated(String program, RemedyStep step) {
        if (running.isEmpty()) {
            return step;
        }
        return step.withText(
                program + ShellText.arguments(running.get().repeatedWith(step.arguments())));
    }

    private RemedyStep withAccess(RemedyStep step) {
        StoreUse use = storeUse(step);
        if (use == StoreUse.NONE) {
            return step;
        }
        var arguments = new ArrayList<>(step.arguments());
        if (inheritsStore(step)) {
            var store = new ArrayList<>(access.store());
            if (use != StoreUse.WRITES && !arguments.contains("--store-time")) {
                store.addAll(access.storeTime());
            }
            arguments.addAll(firstOption(arguments), store);
        }
        if (use == StoreUse.DECRYPTS) {
            addKey(arguments, step);
        }
        // The store in the spec is checked with the cluster's own key.
        if (use != StoreUse.WRITES
                && arguments.contains("--store")
                && !arguments.contains("--trust")) {
            arguments.addAll(access.trust());
        }
        // An unchanged step keeps the variables that an earlier renderer has put before it.
        return arguments.equals(step.arguments()) ? step : step.withArguments(arguments);
    }

    private boolean inheritsStore(RemedyStep step) {
        // An undo needs the backup that the restore has saved, which is in the store of the spec.
        if (step.arguments().contains("--store") || step.runs(Subcommand.RESTORE_UNDO)) {
            return false;
        }
        return running.isEmpty() || running.get().concerns(step.cluster().orElseThrow());
    }

    private static StoreUse storeUse(RemedyStep step) {
        if (step.cluster().isEmpty()
                || step.arguments().contains("--from-file")
                || step.arguments().contains("--from-cluster")) {
            return StoreUse.NONE;
        }
        // The default level compares only the checksums of the stored bytes.
        if (step.runs(Subcommand.BACKUP_VERIFY) && step.arguments().contains("--level")) {
            return StoreUse.DECRYPTS;
        }
        return Stream.of(Subcommand.values())
                .filter(step::runs)
                .map(Subcommand::storeUse)
                .findFirst()
                .orElse(StoreUse.NONE);
    }

    /// Adds the given identities or the missing key, in place of a placeholder if there is one.
    private void addKey(List<String> arguments, RemedyStep step) {
        List<String> option = access.identities();
        if (option.isEmpty()) {
            NeededKey key = keys.apply(step.cluster().orElseThrow());
            if (key == NeededKey.UNENCRYPTED) {
                return;
            }
            // The control plane files are encrypted for the escrow, whose identity is never saved.
            boolean needsEscrow =
                    key == NeededKey.SAVED && step.runs(Subcommand.BACKUP_EXPORT_FILES);
            option = needsEscrow ? UNKNOWN_IDENTITY : key.option();
        }
        int placeholder = Collections.indexOfSubList(arguments, UNKNOWN_IDENTITY);
        if (placeholder >= 0) {
            arguments.subList(placeholder, placeholder + UNKNOWN_IDENTITY.size()).clear();
            arguments.addAll(placeholder, option);
        } else if (!arguments.contains("--identity") && !KitAdvice.namesKit(step)) {
            arguments.addAll(option);
        }
    }

    /// Returns the quoted command, with `-c` as its first option.
    static String commandLine(String command, Optional<String> cluster, List<String> arguments) {
        var words = new ArrayList<>(arguments);
        cluster.ifPresent(name -> words.addAll(firstOption(words), List.of("-c", name)));
        return "quorate " + command + ShellText.arguments(words);
    }

    private static int firstOption(List<String> arguments) {
        return (int) arguments.stream().takeWhile(word -> !word.startsWith("-")).count();
    }

    /// Puts the recovery kit into suggested commands, in place of the options that it supplies.
    private record KitAdvice(RunningCommand running) {

        private static final List<String> KIT = UNKNOWN_KIT;

        private static final List<List<String>> SUPPLIED =
                List.of(
                        List.of("--store", "URL"),
                        List.of("--identity", "FILE"),
                        List.of("--identity", "ESCROW_IDENTITY"),
                        List.of("--trust", "FINGERPRINT"));

        /// Returns the steps to print for a step.
        ///
        /// @param offered whether the remedy names a kit already
        List<RemedyStep> steps(RemedyStep step, boolean offered) {
            if (running.recoveryKit().isPresent()
                    && step.cluster().map(running::concerns).orElse(true)) {
                return List.of(withGivenKit(step, running.recoveryKit().get()));
            }
            if (offered || !asksForPartOfKit(step)) {
                return List.of(step);
            }

            KitStatus status = running.kitStatus(step.cluster());
            if (status == KitStatus.NONE) {
                return List.of(step);
            }
            if (step.kind() == Kind.REPEAT) {
                String line = "quorate" + ShellText.arguments(running.repeatedWith(KIT));
                return List.of(
                        step.withArguments(KIT).withText(line).withComment(""),
                        step.asAlternative());
            }
            if (status == KitStatus.WRITTEN) {
                return List.of(withKit(step));
            }
            return List.of(withKit(step), step.asAlternative().withComment("without a kit"));
        }

        private boolean asksForPartOfKit(RemedyStep step) {
            if (SUPPLIED.stream().allMatch(option -> indexOf(option, step) < 0)) {
                return false;
            }
            if (step.kind() == Kind.REPEAT) {
                return running.readsKit() && running.offers(step.arguments());
            }
            StoreUse use = storeUse(step);
            return use == StoreUse.READS
                    || use == StoreUse.DECRYPTS
                    || step.runs(Subcommand.DR_RECOVER_MANAGER);
        }

        private RemedyStep withGivenKit(RemedyStep step, String path) {
            List<String> given = List.of(KIT.getFirst(), path);
            if (step.kind() == Kind.RERUN || step.kind() == Kind.SHELL) {
                return step.withText(
                        step.text().replace(ShellText.arguments(KIT), ShellText.arguments(given)));
            }
            if (step.kind() != Kind.QUORATE) {
                return step;
            }

            RemedyStep changed = needsKit(step) ? withKit(step) : step;
            var arguments = new ArrayList<>(changed.arguments());
            int placeholder = indexOf(KIT, changed);
            if (placeholder >= 0) {
                arguments.set(placeholder + 1, path);
            }
            return changed.withArguments(arguments);
        }

        private boolean needsKit(RemedyStep step) {
            if (asksForPartOfKit(step)) {
                return true;
            }
            return switch (storeUse(step)) {
                case NONE, WRITES -> false;
                // A state that has the cluster also has its store and its key.
                case READS -> running.kitStatus(step.cluster()) == KitStatus.UNKNOWN;
                case DECRYPTS -> true;
            };
        }

        private static RemedyStep withKit(RemedyStep step) {
            var arguments = new ArrayList<>(step.arguments());
            for (List<String> option : SUPPLIED) {
                int start = Collections.indexOfSubList(arguments, option);
                if (start >= 0) {
                    arguments.subList(start, start + option.size()).clear();
                }
            }
            if (!namesKit(step)) {
                arguments.addAll(KIT);
            }
            return step.withArguments(arguments);
        }

        static boolean namesKit(RemedyStep step) {
            return step.arguments().contains(KIT.getFirst());
        }

        private static int indexOf(List<String> option, RemedyStep step) {
            return Collections.indexOfSubList(step.arguments(), option);
        }
    }
}
