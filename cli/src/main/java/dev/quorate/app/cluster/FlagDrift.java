package dev.quorate.app.cluster;

import dev.quorate.Text;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.spec.ClusterSpec;

import java.io.IOException;
import java.time.Duration;

/// Members that run with other flags than the specification now says. To restart them for it is
/// left to a person.
public final class FlagDrift {
    /// The command line of a process tells; what its member answers does not matter.
    private static final Duration ANSWER_DEADLINE = Duration.ofMillis(500);

    private FlagDrift() {}

    /// Says who they are.
    ///
    /// @param wanted the specification that they should run by
    /// @return exit code
    public static int warn(Terminal terminal, Cluster cluster, ClusterSpec wanted)
            throws IOException, InterruptedException {
        var code = ExitCode.DONE;
        for (var at : cluster.observe(wanted, ANSWER_DEADLINE).hosts()) {
            if (!at.signs().drift().isEmpty()) {
                var text =
                        "warning: %s runs with its old flags: %s"
                                .formatted(member(at), String.join("; ", at.signs().drift()));
                Text.wrapped(text, "         ").forEach(terminal::note);
                code = ExitCode.WARNINGS;
            }
        }
        if (code == ExitCode.WARNINGS) {
            terminal.note("next:  quorate member restart -c " + cluster.name());
        }
        return code;
    }

    private static String member(HostView at) {
        return at.identity().map(DataOwner::member).orElse(at.host().name());
    }
}
