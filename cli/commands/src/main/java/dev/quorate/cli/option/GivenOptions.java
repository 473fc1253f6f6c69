package dev.quorate.cli.option;

import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

import java.lang.reflect.Member;
import java.util.Optional;
import java.util.Set;

/// Refuses the options that a command has, but would ignore with its other arguments.
public record GivenOptions(CommandLine commandLine) {
    /// The classes of the options that select a cluster's backups.
    private static final Set<Class<?>> OF_BACKUPS =
            Set.of(
                    ClusterOption.class,
                    StoreOptions.class,
                    IdentityOption.class,
                    TrustOption.class,
                    HistoryOptions.class);

    /// Throws if one of the options was given.
    ///
    /// @param problem follows the option's name, such as `requires --wait`
    public void refuse(String problem, String... names) {
        for (String name : names) {
            if (commandLine.getParseResult().hasMatchedOption(name)) {
                throw new ParameterException(commandLine, name + " " + problem);
            }
        }
    }

    /// Refuses every option that selects backups, for a run that reads only files.
    public void refuseBackupOptions() {
        for (OptionSpec option : commandLine.getParseResult().matchedOptions()) {
            if (selectsBackups(option)) {
                throw new ParameterException(
                        commandLine,
                        "--from-file cannot be used with %s, which selects a cluster's backups"
                                .formatted(option.shortestName()));
            }
        }
    }

    /// Returns the first given option that applies only to the history in a cluster's backups.
    public Optional<String> forBackupHistory() {
        for (OptionSpec option : commandLine.getParseResult().matchedOptions()) {
            boolean ofRange =
                    option.userObject() instanceof Member member
                            && member.getDeclaringClass() == HistoryRangeOptions.class;
            if (ofRange || (selectsBackups(option) && !option.longestName().equals("--cluster"))) {
                return Optional.of(option.longestName());
            }
        }
        return Optional.empty();
    }

    private static boolean selectsBackups(OptionSpec option) {
        return option.longestName().equals("--recovery-kit")
                || (option.userObject() instanceof Member member
                        && OF_BACKUPS.contains(member.getDeclaringClass()));
    }
}
