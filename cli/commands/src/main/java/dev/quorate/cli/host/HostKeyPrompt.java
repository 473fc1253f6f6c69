package dev.quorate.cli.host;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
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

    /// Asks for the unknown keys, if there are any. A dry run only shows them. `--yes` is no
    /// answer, because a script must not trust a host in passing. It runs `host trust` first.
    ///
    /// @throws OperatorException if a key has changed, a host is unreachable, or the operator does
    ///   not confirm
    public void trustUnknownKeys() throws IOException, InterruptedException {
        List<HostTrust.Item> items = trust.scan();
        Optional<OperatorException> unreachable = HostTrust.unreachable(items);
        if (unreachable.isPresent()) {
            throw unreachable.get().withUnchanged("Nothing was changed.");
        }
        List<HostTrust.Item> unknown = HostTrust.pending(items, /* replace= */ List.of());
        if (unknown.isEmpty()) {
            return;
        }
        table(unknown).forEach(terminal::note);
        if (options.dryRun) {
            return;
        }

        terminal.note(
                "Compare each with the server's console: ssh-keygen -lf"
                        + " /etc/ssh/ssh_host_ed25519_key.pub");
        String problem =
                Text.count(unknown.size(), "host key is", "host keys are") + " not trusted";
        Remedy trustFirst = trust.command().then(Remedy.RETRY);
        terminal.refuseYes(
                options,
                ErrorCode.SSH_HOST_KEY_UNKNOWN.error(
                        problem + ", and --yes confirms a host key only in host trust",
                        trustFirst));
        if (!terminal.isInteractive(options)) {
            throw ErrorCode.UNCONFIRMED.error(
                    problem + ", and the session is not interactive", trustFirst);
        }
        terminal.note(recordPending(unknown, /* replace= */ List.of()).summary());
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

    /// Confirms and records the [HostTrust#pending] keys, unless this is a dry run.
    Answer recordPending(List<HostTrust.Item> items, List<String> replace)
            throws IOException, InterruptedException {
        List<HostTrust.Item> pending = HostTrust.pending(items, replace);
        if (pending.isEmpty() || options.dryRun) {
            return new Answer(items, "Nothing was changed.");
        }
        String keys = Text.count(pending.size(), "host key");
        terminal.confirm(options, "Trust " + keys);
        String files =
                String.join(", ", pending.stream().map(HostTrust.Item::file).distinct().toList());
        return new Answer(trust.record(items, replace), "Recorded %s in %s".formatted(keys, files));
    }
}
