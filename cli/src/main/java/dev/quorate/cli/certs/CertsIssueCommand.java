package dev.quorate.cli.certs;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.KeyPairDirectory;
import dev.quorate.certs.SerialNumbers;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.WaitOptions;
import dev.quorate.cli.output.Document;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.state.LockManager.Role;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;

@Command(
        name = "issue",
        description = {
            "Issue a client certificate for somebody else who uses a cluster.",
            "etcd takes NAME for the user's name once authentication is enabled. Issued again under"
                    + " the same name, it is renewed; the earlier one stays valid until it ends."
        },
        footer = {
            "  quorate certs issue app -c dev",
            "  quorate certs issue app -c dev --out /etc/app/etcd"
        })
public final class CertsIssueCommand extends BaseCommand {
    @Parameters(paramLabel = "NAME", description = "Whose certificate it is: its common name.")
    private String name = "";

    @Option(
            names = "--out",
            paramLabel = "DIR",
            description = "Copy ca.pem, cert.pem and key.pem there; none of them may exist.")
    private @Nullable Path out;

    @Mixin private ClusterOption option;
    @Mixin private WaitOptions waiting;
    @Mixin private OutputOptions output;

    /// Where the three files are.
    private record Paths(Path ca, Path cert, Path key) {
        static Paths of(KeyPairDirectory pair) {
            return new Paths(pair.trustedFile(), pair.certificateFile(), pair.keyFile());
        }

        static Paths in(Path directory) {
            return new Paths(
                    directory.resolve("ca.pem"),
                    directory.resolve("cert.pem"),
                    directory.resolve("key.pem"));
        }

        List<Path> all() {
            return List.of(ca, cert, key);
        }
    }

    @Override
    public Integer call() throws IOException {
        var terminal = terminal();
        if (name.equals(ClusterPki.OWN_CLIENT)) {
            throw usageError(
                    "NAME: '%s' is the manager's own, which 'quorate certs renew' replaces"
                            .formatted(name));
        }
        try (var cluster = app().open(option.required())) {
            var command = "certs issue %s -c %s".formatted(name, cluster.name());
            var directory = out == null ? null : out.toAbsolutePath().normalize();
            if (directory != null) {
                refuseToOverwrite(Paths.in(directory));
            }
            try (var hold =
                    cluster.lock(Role.OPERATION, command, caller().user(), waiting.patience())) {
                hold.check();
                var pair =
                        cluster.pki()
                                .issueClient(
                                        name,
                                        cluster.spec().tls().leafValidity(),
                                        app().clock().instant());
                var paths = Paths.of(pair);
                if (directory != null) {
                    copy(paths, Paths.in(directory));
                    paths = Paths.in(directory);
                }
                print(terminal, pair, paths);
            }
        }
        return ExitCode.DONE;
    }

    private static void refuseToOverwrite(Paths targets) {
        for (var target : targets.all()) {
            if (Files.exists(target, LinkOption.NOFOLLOW_LINKS)) {
                throw new OperatorException(
                        Failure.BAD_INPUT,
                        ErrorCode.FILE_EXISTS,
                        target + " exists already",
                        "No certificate was issued and no file was changed.",
                        "name another directory, or move that file away");
            }
        }
    }

    private static void copy(Paths from, Paths to) throws IOException {
        DurableFiles.directory(Objects.requireNonNull(to.key().getParent()));
        for (int i = 0; i < from.all().size(); i++) {
            DurableFiles.replace(to.all().get(i), Files.readAllBytes(from.all().get(i)));
        }
    }

    private void print(Terminal terminal, KeyPairDirectory pair, Paths paths) throws IOException {
        var certificate = pair.read().certificate();
        var notAfter = certificate.getNotAfter().toInstant();
        if (output.format.document()) {
            terminal.data(
                    new Document()
                            .with("name", name)
                            .with("serial", SerialNumbers.of(certificate))
                            .with("notAfter", notAfter.toString())
                            .with("ca", paths.ca().toString())
                            .with("cert", paths.cert().toString())
                            .with("key", paths.key().toString()),
                    output.format);
            return;
        }
        terminal.data("ca    " + paths.ca());
        terminal.data("cert  " + paths.cert());
        terminal.data("key   " + paths.key());
        terminal.note(
                "%s has serial %s and ends on %s; the key is a secret"
                        .formatted(name, SerialNumbers.of(certificate), Text.time(notAfter)));
    }
}
