package dev.quorate.cli.member;

import dev.quorate.SafetyCheck;
import dev.quorate.app.cluster.MemberService;
import dev.quorate.cli.option.OverrideOptions;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;

/// Implements `quorate member stop`.
@Command(
        name = "stop",
        description = {
            "Stop members",
            "Refused if the cluster would lose quorum, unless you pass --override quorum-margin."
        },
        footer = {
            "  quorate member stop prod-1 -c prod",
            "  quorate member stop -c prod --override quorum-margin --reason 'power work'"
        })
@OverrideOptions.Checks({SafetyCheck.QUORUM_MARGIN, SafetyCheck.PREFLIGHT})
public final class MemberStopCommand extends MemberProcessCommand {

    @Mixin private OverrideOptions override;

    @Override
    public Integer call() throws IOException, InterruptedException {
        return run(MemberService.ProcessAction.STOP, override, "Stop");
    }
}
