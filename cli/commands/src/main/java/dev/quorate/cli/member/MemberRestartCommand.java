package dev.quorate.cli.member;

import dev.quorate.SafetyCheck;
import dev.quorate.app.cluster.MemberService;
import dev.quorate.cli.option.OverrideOptions;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;

/// Implements `quorate member restart`.
@Command(
        name = "restart",
        description = {
            "Restart members one at a time",
            "Each member must be healthy again before the next one is restarted."
        },
        footer = {"  quorate member restart prod-1 -c prod", "  quorate member restart -c prod"})
@OverrideOptions.Checks({SafetyCheck.QUORUM_MARGIN, SafetyCheck.PREFLIGHT})
public final class MemberRestartCommand extends MemberProcessCommand {

    @Mixin private OverrideOptions override;

    @Override
    public Integer call() throws IOException, InterruptedException {
        return run(MemberService.ProcessAction.RESTART, override, "Restart");
    }
}
