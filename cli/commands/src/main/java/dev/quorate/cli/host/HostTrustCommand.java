package dev.quorate.cli.host;

import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.app.ResultJson.Items;
import dev.quorate.app.host.HostTrust;
import dev.quorate.app.host.Servers;
import dev.quorate.cli.command.AfterOutputException;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ConfirmOptions;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.SshOptions;
import dev.quorate.cli.output.ExitCode;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Implements `quorate host trust`.
@Command(
        name = "trust",
        description = {
            "Show and record the SSH host keys of servers",
            "Compare each fingerprint with the output of `ssh-keygen -lf"
                + " /etc/ssh/ssh_host_ed25519_key.pub` on the server's console. Keys are recorded"
                + " in the spec's ssh.knownHosts, or else in the state directory.",
            "Exits with 15 if a key has changed or a host is unreachable. With --replace, that is"
                    + " only a warning for the hosts that it does not name."
        },
        footer = {
            "  quorate host trust -c prod",
            "  quorate host trust -f prod.yaml",
            "  quorate host trust -c prod --replace h2"
        })
public final class HostTrustCommand extends BaseCommand {
    @ArgGroup private SpecSource source = new SpecSource();

    @Option(
            names = "--replace",
            paramLabel = "HOST",
            description = "Replace the changed key of a host that was reinstalled. Repeatable.")
    private List<String> replace = new ArrayList<>();

    @Option(
            names = "--ssh",
            paramLabel = "USER@HOST",
            split = ",",
            description =
                    "Instead of a spec: the servers to use with --ssh of cluster create or cluster"
                            + " adopt.")
    private List<String> ssh = List.of();

    private HostTrust trust() throws IOException {
        if (ssh.isEmpty()) {
            var servers = Servers.read(clusters(), source.file, source.cluster);
            return new HostTrust(clusters(), servers.hosts(), servers.trustCommand());
        }
        if (source.given()) {
            throw usageError("--ssh cannot be used with -c or -f");
        }
        return HostTrust.of(
                clusters(), SshOptions.parse(ssh, Optional.empty(), spec.commandLine()));
    }

    @Mixin private ConfirmOptions change;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        var trust = trust();
        var prompt = new HostKeyPrompt(terminal, change, trust);
        var items = replace.isEmpty() ? trust.scan() : trust.scanToReplace(replace);
        HostKeyPrompt.table(items)
                .forEach(output.format.document() ? terminal::note : terminal::data);
        HostKeyPrompt.Answer answer = prompt.recordPending(items, replace);
        terminal.print(
                new Items<>(answer.items()), output.format, _ -> terminal.data(answer.summary()));

        List<HostTrust.Item> others = items.stream().filter(item -> !isSelected(item)).toList();
        trust.changed(others).ifPresent(this::warn);
        HostTrust.unreachable(others).ifPresent(this::warn);
        var unreachable = HostTrust.unreachable(items.stream().filter(this::isSelected).toList());
        if (unreachable.isPresent()) {
            throw new AfterOutputException(unreachable.get());
        }
        return ExitCode.DONE;
    }

    /// Returns whether a problem of this host fails the command.
    private boolean isSelected(HostTrust.Item item) {
        return replace.isEmpty() || replace.contains(item.host());
    }

    private void warn(OperatorException ofOtherHosts) {
        ofOtherHosts.problem().lines().map(Text::printable).forEach(terminal()::warning);
        terminal().next(ofOtherHosts.remedy());
    }
}
