package dev.quorate.cli.host;

import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.app.host.HostTrust;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ConfirmOptions;
import dev.quorate.cli.output.Table;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/// Shows the SSH host keys of servers, and records those that the operator confirms.
public record HostKeyPrompt(Terminal terminal, ConfirmOptions options, HostTrust trust) {

    /// The keys after the prompt.
    ///
    /// @param summary a line that says what was recorded
    record Answer(List<HostTrust.Item> items, String summary) {}

    /// Asks for the unknown keys, if there are any. A dry run only shows them.
    ///
    /// @throws OperatorException if a key has changed, a host is unreachable, or the operator does
    ///   not confirm
    public void trustUnknownKeys() throws IOException, InterruptedException {
        List<HostTrust.Item> items = trust.scan(/* replace= */ List.of());
        Optional<OperatorException> unreachable = HostTrust.unreachable(items);
        if (unreachable.isPresent()) {
            throw unreachable.get().withUnchanged("Nothing was changed.");
        }
        List<HostTrust.Item> unknown = HostTrust.pending(items);
        if (unknown.isEmpty()) {
            return;
        }
        table(unknown).forEach(terminal::note);
        if (!options.dryRun) {
            terminal.note(
                    "Compare each with the server's console: ssh-keygen -lf"
                            + " /etc/ssh/ssh_host_ed25519_key.pub");
            terminal.note(recordPending(unknown).summary());
        }
    }

    static List<String> table(List<HostTrust.Item> items) {
        var table = new Table("HOST", "STATUS", "TYPE", "FINGERPRINT");
        for (HostTrust.Item item : items) {
            table.row(
                    item.host(),
                    item.status().name().toLowerCase(Locale.ROOT),
                    item.type().orElse(""),
                    item.fingerprint().orElse(""));
        }
        return table.lines();
    }

    /// Confirms and records the new and changed keys, unless this is a dry run.
    Answer recordPending(List<HostTrust.Item> items) throws IOException, InterruptedException {
        List<HostTrust.Item> pending = HostTrust.pending(items);
        if (pending.isEmpty() || options.dryRun) {
            return new Answer(items, "Nothing was changed.");
        }
        String keys = Text.count(pending.size(), "host key");
        terminal.confirm(options, "Trust " + keys);
        String files =
                String.join(", ", pending.stream().map(HostTrust.Item::file).distinct().toList());
        return new Answer(trust.record(items), "Recorded %s in %s".formatted(keys, files));
    }
}
