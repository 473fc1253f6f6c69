package dev.quorate.cli.admin;

import dev.quorate.Text;
import dev.quorate.app.ResultJson.Items;
import dev.quorate.app.access.AccessService.ApiToken;
import dev.quorate.app.access.AccessService.LoginLink;
import dev.quorate.app.access.Credentials;
import dev.quorate.app.access.Credentials.Credential;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.DurationOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.YesOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Table;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.Locale;
import java.util.stream.Stream;

/// Implements `ui`.
@Command(
        name = "ui",
        description = {
            "Print a login link for the dashboard, or an API token",
            "The daemon serves the dashboard and the API, and both are read-only. A link works"
                    + " once, within 5 minutes, and logs the browser in for a day. Sessions and API"
                    + " tokens remain valid when the daemon restarts."
        },
        footer = {
            "  quorate ui",
            "  quorate ui --token --expires 90d",
            "  quorate ui --revoke all"
        })
public final class UiCommand extends BaseCommand {
    private static final Duration TOKEN_LIFETIME = Duration.ofDays(30);

    @Option(names = "--token", description = "Print a new API token for /api/v1.")
    private boolean token;

    @Option(
            names = "--expires",
            paramLabel = "DURATION",
            converter = DurationOption.class,
            description = "Lifetime of the API token (default: 30d).")
    private @Nullable Duration expires;

    @Option(names = "--list", description = "List the valid API tokens, sessions and login links.")
    private boolean list;

    @Option(
            names = "--revoke",
            paramLabel = "ID|all",
            description = "Revoke an API token, session or login link, or all of them.")
    private @Nullable String revoke;

    @Mixin private OutputOptions output;
    @Mixin YesOption yes;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (Stream.of(token, list, revoke != null).filter(given -> given).count() > 1) {
            throw usageError("use only one of --token, --list and --revoke");
        }
        if (expires != null && (!token || expires.isZero())) {
            throw usageError("--expires needs --token and a duration greater than 0");
        }
        var access = services().access();
        if (token) {
            var issued = access.token(caller(), expires == null ? TOKEN_LIFETIME : expires);
            terminal().print(issued, output.format, this::printToken);
        } else if (list) {
            terminal().print(new Items<>(access.list()), output.format, this::printList);
        } else if (revoke != null) {
            terminal().print(new Items<>(access.revoke(revoke)), output.format, this::printRevoked);
        } else {
            terminal().print(access.link(caller()), output.format, this::printLink);
        }
        return ExitCode.DONE;
    }

    private void printLink(LoginLink link) {
        terminal().data(link.url());
        terminal()
                .note(
                        "The link works once, within %s."
                                .formatted(Text.duration(Credentials.LINK_LIFETIME)));
        var url = URI.create(link.url());
        var machine = services().machine();
        if (url.getScheme().equals("http") && machine.container()) {
            terminal()
                    .note(
                            machine.pod()
                                    ? "To open it, first run: kubectl port-forward -n %s %s %d"
                                            .formatted(
                                                    machine.variable("POD_NAMESPACE")
                                                            .orElse("NAMESPACE"),
                                                    machine.variable("POD_NAME").orElse("POD"),
                                                    url.getPort())
                                    : "The link works only if the container uses the host's"
                                            + " network.");
        } else if (url.getScheme().equals("http")) {
            // sshd sets this to the client's address and port, then the server's address and port.
            var connection =
                    environment().variables().getOrDefault("SSH_CONNECTION", "").split(" ", -1);
            terminal()
                    .note(
                            "To open it on another machine, first run there: ssh -N -L %d:%s %s"
                                    .formatted(
                                            url.getPort(),
                                            url.getAuthority(),
                                            connection.length == 4
                                                    ? "-p %s %s@%s"
                                                            .formatted(
                                                                    connection[3],
                                                                    caller().user(),
                                                                    connection[2])
                                                            .replace("-p 22 ", "")
                                                    : "THIS_HOST"));
        }
    }

    private void printToken(ApiToken issued) {
        terminal().data(issued.token());
        terminal()
                .note(
                        "The API token expires at %s and is not shown again. To revoke it: quorate ui --revoke %s"
                                .formatted(Text.time(issued.expiresAt()), issued.id()));
    }

    private void printRevoked(Items<Credential> revoked) {
        terminal().data("Revoked " + Text.count(revoked.items().size(), "credential"));
    }

    private void printList(Items<Credential> credentials) {
        var table = new Table("ID", "KIND", "USER", "CREATED", "EXPIRES");
        for (var each : credentials.items()) {
            table.row(
                    each.id(),
                    each.kind().name().toLowerCase(Locale.ROOT),
                    each.user(),
                    Text.time(each.createdAt()),
                    Text.time(each.expiresAt()));
        }
        terminal().data(table, "No API tokens, sessions or login links found.");
    }
}
