package dev.quorate.manager.claim.host;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.manager.claim.model.Claimant;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.claim.model.ObservedToken;
import dev.quorate.manager.host.GuardScript;
import dev.quorate.manager.host.HostScript;
import dev.quorate.manager.spec.HostSpec;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/// Sends a manager's fencing token with a script, and interprets the refusal of `claim.sh`.
public record ClaimScript(Claimant manager, HostSpec host) {
    /// Only a fencing token is written, so a dead host must not delay a command for long.
    public static final Duration CLAIM_MAX = Duration.ofSeconds(15);

    private static final String FUNCTIONS =
            HostScript.compact(GuardScript.resource("ssh/claim.sh"));
    private static final String REFUSAL = "NOT_ADMITTED ";

    /// Returns the text that must precede a script that makes changes.
    public String prefix() throws IOException {
        return manager.current().shellVariables() + FUNCTIONS;
    }

    /// @param out the standard output of the script
    /// @throws OperatorException if the host has refused the fencing token
    public void requireAdmitted(int exitCode, String out) throws IOException {
        if (exitCode == 0 || !out.startsWith(REFUSAL)) {
            return;
        }
        Optional<FencingToken> recorded =
                FencingToken.parse(out.substring(REFUSAL.length()).strip());
        if (recorded.isPresent()) {
            manager.require(ObservedToken.onHost(host.name(), recorded.get()));
        }
        throw ErrorCode.CONFLICT.error(
                "host %s rejected a change because the settings have just changed"
                        .formatted(host.name()),
                "The change was not made.",
                Remedy.repeat());
    }
}
