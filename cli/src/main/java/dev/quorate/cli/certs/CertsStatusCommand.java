package dev.quorate.cli.certs;

import dev.quorate.app.certs.CertificateInfo;
import dev.quorate.app.certs.ServedCertificate;
import dev.quorate.app.certs.TlsEndpoint;
import dev.quorate.certs.CertificateStatus;
import dev.quorate.certs.CertificateStatus.Unusable;
import dev.quorate.certs.CertificateStatus.Usable;
import dev.quorate.certs.HandshakeResult;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.DurationOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.Document;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Format;
import dev.quorate.cli.output.Table;
import dev.quorate.manager.control.Cluster;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

@Command(
        name = "status",
        description = {
            "Show the certificates of a cluster: when they end, and what its members really serve.",
            "Exit code 0 good; 3 when one is due, when another than the one on disk is served, or"
                    + " when a member does not answer; 4 when one has expired or cannot be used."
        },
        footer = "  quorate certs status -c dev")
public final class CertsStatusCommand extends BaseCommand {
    @Option(
            names = "--deadline",
            paramLabel = "DURATION",
            converter = DurationOption.class,
            description = "How long one handshake may take (default: 2s).")
    private Duration deadline = Duration.ofSeconds(2);

    @Mixin private ClusterOption option;
    @Mixin private OutputOptions output;

    /// Hosts that do not tell whose certificates they have, each in a sentence.
    private final List<String> leftOut = new ArrayList<>();

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        try (var cluster = app().open(option.name)) {
            var rows = rows(cluster);
            if (output.format.document()) {
                terminal.data(
                        Document.items(rows.stream().map(CertificateInfo::document).toList()),
                        output.format);
            } else {
                var table = new Table("KIND", "OWNER", "SERIAL", "NOT AFTER", "LEFT", "SERVED");
                rows.forEach(row -> table.row(row.cells(output.format == Format.WIDE)));
                terminal.data(table);
            }
            rows.stream()
                    .flatMap(row -> row.problems(cluster.name()).stream())
                    .forEach(terminal::note);
            leftOut.forEach(sentence -> terminal.note("warning: " + sentence));
            return Math.max(
                    leftOut.isEmpty() ? ExitCode.DONE : ExitCode.WARNINGS,
                    rows.stream().mapToInt(CertificateInfo::exitCode).max().orElse(ExitCode.DONE));
        }
    }

    private List<CertificateInfo> rows(Cluster cluster) throws IOException, InterruptedException {
        var answers = answers(cluster);
        var rows = new ArrayList<CertificateInfo>();
        for (var status : CertificateStatus.of(cluster.pki(), app().clock().instant())) {
            var listener =
                    answers.keySet().stream()
                            .filter(one -> one.kind() == status.kind())
                            .filter(one -> one.member().equals(status.owner()))
                            .findFirst();
            rows.add(
                    new CertificateInfo(
                            status,
                            listener.map(answers::get)
                                    .map(handshake ->
                                            ServedCertificate.of(handshake, serial(status)))));
        }
        return rows;
    }

    /// All at once: a silent one costs its own deadline, not everybody's.
    private Map<TlsEndpoint, HandshakeResult> answers(Cluster cluster)
            throws IOException, InterruptedException {
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            var pending = new LinkedHashMap<TlsEndpoint, Future<HandshakeResult>>();
            for (var listener : TlsEndpoint.of(cluster, leftOut::add)) {
                var prober = listener.prober(cluster.pki());
                pending.put(
                        listener,
                        threads.submit(() ->
                                prober.probe(
                                        listener.host().address(), listener.port(), deadline)));
            }
            var answers = new LinkedHashMap<TlsEndpoint, HandshakeResult>();
            for (var each : pending.entrySet()) {
                answers.put(each.getKey(), each.getValue().get());
            }
            return answers;
        } catch (ExecutionException broken) {
            throw new IllegalStateException("a handshake ended unexpectedly", broken);
        }
    }

    private static String serial(CertificateStatus status) {
        return switch (status) {
            case Usable usable -> usable.serial();
            case Unusable _ -> "";
        };
    }
}
