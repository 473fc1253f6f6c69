package dev.quorate.cli.certs;

import dev.quorate.Text;
import dev.quorate.app.certs.CertificateInfo;
import dev.quorate.app.certs.CertificateInfo.CertificateProblem;
import dev.quorate.app.certs.CertificateService;
import dev.quorate.app.certs.ServedCertificate;
import dev.quorate.certs.CaRotation.Phase;
import dev.quorate.certs.CertificateStatus.Usable;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.DurationOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Format;
import dev.quorate.cli.output.Table;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.ManagedCluster;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/// Lists the certificates of a cluster and reports their problems.
@Command(
        name = "status",
        description = {
            "Show certificate expiry and check that members serve the current certificates",
            "SERVED is the result of a TLS handshake with the member: current, untrusted,"
                    + " unreachable, or the serial of a different certificate.",
            "For an adopted cluster, lists the certificates that the members serve, and Quorate's"
                    + " client certificate.",
            "Exits with 3 if a certificate is due for renewal, a member serves a different"
                    + " certificate, or a member is unreachable. Exits with 4 if a certificate is"
                    + " expired, not yet valid, unusable or untrusted."
        },
        footer = {"  quorate certs status -c prod", "  quorate certs status -c prod -o json"})
public final class CertsStatusCommand extends BaseCommand {
    private static final int SERIAL_DIGITS = 16;

    @Option(
            names = "--probe-timeout",
            paramLabel = "DURATION",
            converter = DurationOption.class,
            description = "Timeout for each TLS handshake (default: 2s).")
    private Duration deadline = Duration.ofSeconds(2);

    @Mixin private ClusterOption option;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        try (var cluster = clusters().open(option.name)) {
            var report = services().certificates().status(cluster, deadline);
            terminal.print(report, output.format, this::printText);
            List<CertificateProblem> problems = report.problems();
            problems.forEach(problem ->
                    terminal.note(
                            (problem.critical() ? "error: " : "warning: ") + problem.message()));
            report.skippedHosts().forEach(terminal::warning);
            Phase phase =
                    switch (cluster) {
                        case ManagedCluster managed -> managed.pki().rotation().phase();
                        case AdoptedCluster _ -> Phase.NONE;
                    };
            if (phase != Phase.NONE) {
                terminal.remark(phase.describe());
                terminal.next(phase.nextCommand(cluster.name()));
            }
            problems.stream()
                    .map(CertificateProblem::remedy)
                    .filter(remedy -> !remedy.isEmpty())
                    .distinct()
                    .forEach(terminal::next);
            if (problems.stream().anyMatch(CertificateProblem::critical)) {
                return ExitCode.CRITICAL;
            }
            return problems.isEmpty() && report.skippedHosts().isEmpty()
                    ? ExitCode.DONE
                    : ExitCode.WARNINGS;
        }
    }

    private void printText(CertificateService.Report report) {
        if (report.items().isEmpty() && report.skippedHosts().isEmpty()) {
            terminal().note("No certificates: the cluster does not use TLS");
            return;
        }
        var table =
                new Table("KIND", "OWNER", "SERIAL", "EXPIRES", "REMAINING", "SERVED", "ISSUER")
                        .fitting(output.format, "ISSUER");
        for (var item : report.items()) {
            var kind = item.status().kind().name().toLowerCase(Locale.ROOT);
            var served = item.served().map(this::served).orElse("");
            if (item.status() instanceof Usable usable) {
                String remaining;
                if (CertificateInfo.expired(usable)) {
                    remaining = "expired";
                } else if (usable.invalid().isPresent()) {
                    remaining = "not yet valid";
                } else {
                    remaining = Text.age(usable.remaining());
                }
                table.row(
                        kind,
                        usable.owner(),
                        serial(usable.serial()),
                        Text.time(usable.notAfter()),
                        remaining,
                        served,
                        usable.issuer());
            } else {
                table.row(kind, item.status().owner(), "unusable", "", "", served, "");
            }
        }
        terminal().data(table);
    }

    private String served(ServedCertificate served) {
        var serial = served.serial();
        return switch (served.match()) {
            case SAME -> "current";
            case OTHER -> serial == null ? "other" : serial(serial);
            case UNTRUSTED -> "untrusted";
            case UNREACHABLE -> "unreachable";
        };
    }

    private String serial(String serial) {
        if (output.format == Format.WIDE) {
            return serial;
        }
        // kubeadm's serials have 63 bits, so their first half is padding.
        boolean padded = serial.startsWith("0".repeat(SERIAL_DIGITS));
        return padded ? serial.substring(SERIAL_DIGITS) : serial.substring(0, SERIAL_DIGITS);
    }
}
