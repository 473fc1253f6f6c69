package dev.quorate.cli.certs;

import dev.quorate.Text;
import dev.quorate.app.certs.CertificateService;
import dev.quorate.certs.ClusterPki;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.WaitOptions;
import dev.quorate.cli.option.YesOption;
import dev.quorate.cli.output.ExitCode;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Path;

/// Issues a client certificate for an application or a user.
@Command(
        name = "issue",
        description = {
            "Issue a client certificate",
            "If authentication is enabled, etcd uses NAME as the user name. To renew a certificate,"
                + " issue it again with the same name. The previous certificate stays valid until"
                + " it expires."
        },
        footer = {
            "  quorate certs issue app -c prod",
            "  quorate certs issue kube-apiserver -c prod --to-dir /etc/kubernetes/etcd-client"
        })
public final class CertsIssueCommand extends BaseCommand {
    @Parameters(paramLabel = "NAME", description = "Common name (CN) of the certificate.")
    private String name = "";

    @Option(
            names = "--to-dir",
            paramLabel = "DIR",
            description =
                    "Copy ca.pem, cert.pem and key.pem to this directory. Fails if any of them"
                            + " exists.")
    private @Nullable Path out;

    @Mixin private ClusterOption option;
    @Mixin private WaitOptions waiting;
    @Mixin private OutputOptions output;
    @Mixin YesOption yes;

    @Override
    protected boolean changesState() {
        return true;
    }

    @Override
    public Integer call() throws IOException {
        if (name.equals(ClusterPki.OWN_CLIENT)) {
            throw usageError(
                    "NAME: '%s' is reserved for Quorate's client certificate; renew it with 'quorate certs renew'"
                            .formatted(name));
        }
        try (var cluster = clusters().openManaged(option.required())) {
            var issued =
                    services()
                            .certificates()
                            .issue(cluster, name, out, waiting.lockTimeout(), caller());
            terminal().print(issued, output.format, this::printText);
        }
        return ExitCode.DONE;
    }

    private void printText(CertificateService.Issued issued) {
        var terminal = terminal();
        terminal.note(
                "Issued a client certificate for %s (serial %s, expires %s). Keep the key secret."
                        .formatted(issued.name(), issued.serial(), Text.time(issued.notAfter())));
        terminal.data("ca    " + issued.ca());
        terminal.data("cert  " + issued.cert());
        terminal.data("key   " + issued.key());
    }
}
