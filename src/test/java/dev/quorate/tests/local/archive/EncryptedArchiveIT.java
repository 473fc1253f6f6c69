package dev.quorate.tests.local.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Checkout;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.status.ArchiverStatus.State;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.host.local.ScratchDirectory;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Checks that an encrypted archive is written and resumed without an identity, and that recipients
/// can read it using only the tools listed in `docs/reference/formats.md`.
class EncryptedArchiveIT {
    private static final String VERSION = "3.6.18";

    @TempDir private Path root;
    private Shell shell;
    private Path identity;
    private Path others;

    @BeforeEach
    void makeKeys() throws Exception {
        shell = new Shell(root);
        identity = root.resolve("identity");
        others = root.resolve("others");
        shell.run("age-keygen -o '%s'; age-keygen -o '%s'".formatted(identity, others));
    }

    private AgeRecipients recipients(Path of) throws Exception {
        return new AgeRecipients(List.of(shell.run("age-keygen -y '%s'".formatted(of)).strip()));
    }

    private ArchiveFixture bench() throws Exception {
        return ArchiveFixture.startEncrypted(
                root, VERSION, 1, recipients(identity), AgeIdentities.read(identity));
    }

    @Test
    void writesWithoutIdentityAndReadsWithIdentity() throws Exception {
        try (var bench = bench();
                var load = Load.prepare(bench)) {
            try (var first = bench.archiver()) {
                first.awaitState(State.STREAMING);
                load.begin();
                first.awaitArchived(60);
                // The next archiver takes over the spool of a killed one.
                first.interrupt();
            }
            try (var next = bench.archiver()) {
                next.awaitArchived(bench.revision());
                load.stop();
                next.awaitArchived(bench.revision());
            }

            bench.expectReplayMatchesCluster(bench.lineage);
            bench.expectAllArchived(load.acknowledged());
            assertThat(bench.catalog().runs()).hasSize(1);
            assertThat(bench.window().missing()).isEmpty();
            assertThat(bench.backups.catalog().backups()).hasSize(1);
            expectNoPlaintext();
            expectReadableWithStandardTools(bench);
            expectOtherIdentitiesRejected(bench);
        }
    }

    /// Asserts that neither the store nor the spool contains plaintext.
    private void expectNoPlaintext() throws IOException {
        for (var place : List.of("store", "spool")) {
            try (var files = Files.walk(root.resolve(place))) {
                for (var file : files.filter(Files::isRegularFile).toList()) {
                    assertThat(Files.readString(file, StandardCharsets.ISO_8859_1))
                            .as(file.toString())
                            .doesNotContain("load/");
                }
            }
        }
    }

    private void expectReadableWithStandardTools(ArchiveFixture bench) throws Exception {
        var page = Files.readString(Checkout.ROOT.resolve("docs/reference/formats.md"));
        var from = page.indexOf("head=$((8");
        var script = page.substring(from, page.indexOf("```", from)).replace("identity", "$id");
        for (var entry : bench.catalog().segments()) {
            var body = root.resolve("body");
            shell.run(
                    "cd '%s'; id='%s'; f='%s'; %s"
                            .formatted(
                                    root,
                                    identity,
                                    root.resolve("store").resolve(entry.key().text()),
                                    script));
            assertThat(Files.size(body)).isEqualTo(entry.segment().bodyBytes());
            assertThat(Files.readString(body, StandardCharsets.ISO_8859_1)).contains("load/");
        }
    }

    private void expectOtherIdentitiesRejected(ArchiveFixture bench) throws Exception {
        var catalog = bench.catalog();
        for (var wrong : List.of(AgeIdentities.NONE, AgeIdentities.read(others))) {
            var log = bench.log.withIdentities(wrong);
            var scratch = ScratchDirectory.at(Files.createDirectories(root.resolve("scratch")));
            try (var cursor = log.read(catalog, bench.lineage, 1, scratch)) {
                assertThatThrownBy(cursor::nextRevision)
                        .isInstanceOfSatisfying(
                                OperatorException.class,
                                refused ->
                                        assertThat(refused.failure()).isEqualTo(Failure.WRONG_KEY));
            }
        }
    }

    @Test
    void startsNewChainWithoutGapAfterRecipientChangeOrKeyLoss() throws Exception {
        try (var bench = bench();
                var load = Load.prepare(bench)) {
            try (var first = bench.archiver()) {
                first.awaitState(State.STREAMING);
                load.begin();
                first.awaitArchived(30);
            }
            var side = bench.context().withRecipients(recipients(others));
            try (var second = bench.archiver(side, "spool", ArchiveFixture.SETTINGS)) {
                second.awaitState(State.STREAMING);
                second.awaitArchived(bench.revision() + 10);
            }
            DurableFiles.deleteTree(root.resolve("chains"));
            try (var third = bench.archiver(side, "spool", ArchiveFixture.SETTINGS)) {
                third.awaitState(State.STREAMING);
                third.awaitArchived(bench.revision() + 10);
                load.stop();
                third.awaitArchived(bench.revision());
                assertThat(third.status().gaps()).isEmpty();
            }

            assertThat(bench.catalog().runs()).hasSize(3);
            assertThat(bench.backups.catalog().backups()).hasSize(3);
            var window = bench.window();
            assertThat(window.missing()).isEmpty();
            assertThat(window.ranges()).hasSize(1);
            assertThat(window.ranges().getFirst().last()).isEqualTo(bench.revision());
        }
    }
}
