package dev.quorate.cli.member;

import dev.quorate.app.cluster.MemberService;
import dev.quorate.cli.command.Terminal;

import picocli.CommandLine.Command;

import java.io.IOException;
import java.util.Optional;
import java.util.function.UnaryOperator;

/// Implements `quorate member start`.
@Command(
        name = "start",
        description = {
            "Start members from their existing data",
            "Works without quorum and does not ask for confirmation."
        },
        footer = {"  quorate member start prod-1 -c prod", "  quorate member start -c prod"})
public final class MemberStartCommand extends MemberProcessCommand {

    @Override
    public Integer call() throws IOException, InterruptedException {
        return run(
                MemberService.ProcessAction.START,
                Optional.empty(),
                UnaryOperator.identity(),
                Terminal.Prompt.NONE);
    }
}
