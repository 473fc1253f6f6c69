package dev.quorate.cli.member;

import dev.quorate.Subcommand;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.spec.ManagedSpec;

/// Warns about an even number of voters, which needs a larger quorum without tolerating more
/// failures.
final class EvenVoterWarning {

    private EvenVoterWarning() {}

    /// Prints the warning if it applies, and returns the exit code.
    static int warn(Terminal terminal, ManagedSpec spec) {
        if (spec.members() % 2 != 0) {
            return ExitCode.DONE;
        }
        terminal.warning(
                "%d voters tolerate no more failures than %d; use an odd number"
                        .formatted(spec.members(), spec.members() - 1));
        terminal.next(Subcommand.CLUSTER_SCALE.on(spec.name()).with(spec.members() + 1));
        return ExitCode.WARNINGS;
    }
}
