package dev.quorate.nodes.kubeadm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.OperatorException;
import dev.quorate.app.recovery.FileRebuild;
import dev.quorate.backup.repository.AgeTestKeys;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.ControlPlaneFiles.Version;
import dev.quorate.backup.repository.NodeFiles;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.spec.value.StoreAddress;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/// Tests which saved files a rebuild selects, and which need consent.
class FileReviewTest {
    private static final String ETCD = "/etc/kubernetes/manifests/etcd.yaml";
    private static final String POD = "/etc/kubernetes/manifests/miner.yaml";
    private static final String CRON = "/etc/cron.d/a b";
    private static final NodeFiles.Entry FILE = new NodeFiles.Entry(0600, 0, 0, "", "");
    private static final Instant CLEAN = Instant.parse("2026-01-01T00:00:00.250Z");
    private static final Instant POINT = CLEAN.plusSeconds(60);
    private static final Instant ATTACK = CLEAN.plusSeconds(120);

    private final SigningKey key = SigningKey.create();
    private final SortedMap<String, NodeFiles.Entry> files = new TreeMap<>();
    private List<Version> versions = List.of();
    @TempDir private Path root;

    private void save(Instant at, Map<String, NodeFiles.Entry> changes) throws Exception {
        files.putAll(changes);
        var store = Stores.openOrCreate(new StoreAddress.Directory(root), StoreSettings.DEFAULT);
        var saved = BackupRepository.open(store, "prod").controlPlaneFiles();
        saved.save(versions, "h1", new NodeFiles(files), AgeTestKeys.RECIPIENTS.texts(), key, at);
        versions = saved.versions(key.verifyingKey());
    }

    @BeforeEach
    void saveVersionsBeforeAndAfterAnAttack() throws Exception {
        var link =
                new NodeFiles.Entry(
                        0777, 0, 0, "/var/lib/kubelet/pki/kubelet-client-2026-01.pem", "");
        save(
                CLEAN,
                Map.of(
                        "/etc/",
                        FILE,
                        ETCD,
                        FILE,
                        "/var/lib/kubelet/pki/kubelet-client-current.pem",
                        link));
        save(ATTACK, Map.of(ETCD, FILE.withText("changed"), POD, FILE, CRON, FILE));
    }

    private FileReview choosing(Optional<Instant> at, String... accepted) throws IOException {
        return new FileReview(
                new FileRebuild.Choice(at, Set.of(accepted)), AgeTestKeys.right(root));
    }

    private List<String> listed(FileReview review, Instant point) throws IOException {
        return review.review("h1", versions, point, _ -> true).stream()
                .filter(note -> note.startsWith("Node h1 gets "))
                .map(note -> note.substring("Node h1 gets ".length()))
                .toList();
    }

    @Test
    void listsLaterChangesAndRefusesThoseThatAreNotAccepted() throws Exception {
        var review = choosing(Optional.empty(), ETCD);

        assertThat(listed(review, POINT))
                .containsExactly(
                        CRON
                                + ": added after this point, outside kubeadm's directories (needs"
                                + " --accept-file).",
                        ETCD + ": changed after this point (accepted).",
                        POD + ": added after this point (needs --accept-file).");
        assertThatThrownBy(review::requireConsent)
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        refused ->
                                assertThat(refused.remedy().text())
                                        .contains("--files-at " + CLEAN)
                                        .endsWith(
                                                "with --accept-file '/etc/cron.d/a b' --accept-file"
                                                        + " "
                                                        + POD));
    }

    @Test
    void needsNoConsentForTheVersionOfThePoint() throws Exception {
        var review = choosing(Optional.of(CLEAN));

        assertThat(review.select(versions).savedAt()).isEqualTo(CLEAN);
        assertThat(listed(review, POINT)).isEmpty();
        review.requireConsent();
    }

    @Test
    void needsNoFurtherConsentForFilesThatAreAcceptedOrAlreadyThere() throws Exception {
        var review = choosing(Optional.empty(), ETCD, POD);

        assertThat(review.review("h1", versions, POINT, path -> !path.equals(CRON)))
                .noneMatch(note -> note.contains(CRON));
        review.requireConsent();
    }

    @Test
    void listsOutsideFilesOpenDirectoriesAndLinksAtAnyPoint() throws Exception {
        save(
                ATTACK.plusSeconds(1),
                Map.of(
                        "/etc/sudoers.d/",
                        new NodeFiles.Entry(0777, 0, 0, "", ""),
                        "/etc/kubernetes/x",
                        new NodeFiles.Entry(0777, 0, 0, "/root", "")));

        assertThat(listed(choosing(Optional.empty()), Instant.MAX))
                .map(line -> line.substring(0, line.indexOf(':')))
                .containsExactly(CRON, "/etc/kubernetes/x", "/etc/sudoers.d/");
    }

    @Test
    void comparesWithTheOldestVersionIfThePointIsUnknown() throws Exception {
        assertThat(listed(choosing(Optional.empty()), Instant.EPOCH)).hasSize(3);

        versions = List.of(versions.getLast());

        assertThat(listed(choosing(Optional.empty()), Instant.EPOCH))
                .contains(POD + ": a static pod that is not kubeadm's (needs --accept-file).");
    }

    @Test
    void listsEveryFileIfTheEarlierVersionCannotBeDecrypted() throws Exception {
        versions =
                List.of(
                        new Version("prod", "h1", CLEAN, List.of("age1other"), "", ""),
                        versions.getLast());

        assertThat(listed(choosing(Optional.empty()), POINT))
                .hasSize(4)
                .allMatch(line -> line.contains("another --identity"));
    }

    @Test
    void refusesATimeBeforeTheOldestVersion() throws Exception {
        var review = choosing(Optional.of(CLEAN.minusMillis(1)));

        assertThatThrownBy(() -> review.select(versions))
                .hasMessageContaining("no control plane files of node h1 were saved until");
    }
}
