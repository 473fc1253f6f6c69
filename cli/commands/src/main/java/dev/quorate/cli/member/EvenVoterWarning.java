package dev.quorate.cli.member;

import dev.quorate.Subcommand;
import dev.quorate.app.cluster.ChangePlan;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;

import java.io.IOException;
import java.util.Optional;

/// Warns about an even number of voters, which needs a larger quorum without tolerating more
/// failures.
final class EvenVoterWarning {

    private EvenVoterWarning() {}

    /// Prints the warning if it applies, and returns the exit code.
    static int warn(Terminal terminal, ChangePlan plan) throws IOException, InterruptedException {
        ClusterSpec spec = plan.desired();
        Optional<Integer> voters = plan.votersAfter();
        if (voters.isEmpty() || voters.get() % 2 != 0) {
            return ExitCode.DONE;
        }
        terminal.warning(
                "%d voters tolerate no more failures than %d; use an odd number"
                        .formatted(voters.get(), voters.get() - 1));
        terminal.next(
                switch (spec) {
                    case ManagedSpec _ ->
                            Subcommand.CLUSTER_SCALE.on(spec.name()).with(voters.get() + 1);
                    case AdoptedSpec _ -> Subcommand.CLUSTER_STATUS.on(spec.name());
                });
        return ExitCode.WARNINGS;
    }
}
