package dev.quorate.app.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Checkout;
import dev.quorate.manager.observe.KnownMembers;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecOrigin;
import dev.quorate.manager.spec.codec.SpecReader;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// The procedures of the disaster recovery guide are the runbook of an example cluster.
class DisasterRecoveryGuideTest {
    private static final Path GUIDE = Checkout.file("docs/guide/disaster-recovery.md");
    private static final Path STATE = Path.of("/var/lib/quorate");
    private static final String START =
            "<!-- DisasterRecoveryGuideTest generates the following sections from the runbook when"
                    + " run with -Dformat=apply. -->\n";
    private static final String END = "\n\n<!-- End of the generated sections. -->";

    private static final String SPEC =
            """
            apiVersion: quorate.dev/v1
            kind: EtcdCluster
            metadata: {name: prod}
            spec:
              version: 3.6.16
              members: 3
              hosts:
                - {name: h1, address: 192.0.2.11}
                - {name: h2, address: 192.0.2.12}
                - {name: h3, address: 192.0.2.13}
              ssh: {user: ops, identityFile: /etc/quorate/id_ed25519}
              backup:
                store: s3://etcd-backups
                encryption: {recipients: [age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p]}
                escrow: {recipients: [age1lggyhqrw2nlhcxprm67z43rta597azn8gknawjehu9d9dl0jq3yqqvfafg]}
              drills: {cron: "0 2 * * 0"}
            """;

    @Test
    void guideHasTheProceduresOfTheRunbook() throws IOException {
        String page = Files.readString(GUIDE);
        assertThat(page).contains(START, END);
        String runbook = runbook(/* hasKit= */ true);
        String expected =
                page.substring(0, page.indexOf(START))
                        + START
                        + runbook.substring(runbook.indexOf("\n## "))
                        + page.substring(page.indexOf(END));
        if ("apply".equals(System.getProperty("format"))) {
            Files.writeString(GUIDE, expected);
        }

        assertThat(GUIDE)
                .as("change the templates in src/main/jte, and run this test with -Dformat=apply")
                .hasContent(expected);
    }

    @Test
    void kitReplacesTheIdentitiesTheFingerprintAndTheStore() {
        assertThat(runbook(/* hasKit= */ true))
                .contains("\nquorate dr recover-manager -c prod --recovery-kit prod.kit\n")
                .doesNotContain("--identity", "--trust", "--store", "ESCROW_IDENTITY");
        assertThat(runbook(/* hasKit= */ false))
                .contains("--identity ESCROW_IDENTITY --trust SHA256:key")
                .doesNotContain("--recovery-kit");
    }

    private static String runbook(boolean hasKit) {
        ClusterSpec spec =
                new SpecReader(STATE.resolve("store"))
                        .read("prod.yaml", SPEC, SpecOrigin.USER)
                        .orThrow();
        var backups =
                new RunbookFacts.Backups(
                        spec.backup().store(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty());
        var facts =
                new RunbookFacts(
                        spec,
                        List.of("prod-1", "prod-2", "prod-3"),
                        KnownMembers.NONE,
                        STATE,
                        Optional.empty(),
                        List.of(),
                        List.of("its credentials"),
                        "SHA256:key",
                        hasKit,
                        backups,
                        "0.3.0",
                        Instant.EPOCH);
        return String.join("\n", Runbook.lines(facts));
    }
}
