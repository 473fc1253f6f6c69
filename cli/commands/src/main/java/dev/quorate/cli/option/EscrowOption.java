package dev.quorate.cli.option;

import dev.quorate.manager.spec.value.AgeRecipient;

import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

import java.util.List;

/// The option that adds recipients to `backup.escrow` in a spec.
public final class EscrowOption {
    @Option(
            names = "--escrow-recipient",
            paramLabel = "AGE_KEY",
            description =
                    "Also encrypt the escrow, which has Quorate's own keys, for this age public"
                            + " key. Repeatable.")
    private List<String> recipients = List.of();

    public List<String> recipients(CommandLine commandLine) {
        try {
            return recipients.stream().map(AgeRecipient::parse).toList();
        } catch (IllegalArgumentException malformed) {
            throw new ParameterException(
                    commandLine, "--escrow-recipient: " + malformed.getMessage());
        }
    }
}
