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
                    "Store Quorate's own keys with the backups, encrypted for this public key from"
                            + " age-keygen, so that `dr recover-manager` can recover them."
                            + " Repeatable.")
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
