package dev.quorate.nodes.kubeadm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.app.recovery.FileRebuild;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.repository.AgeTestKeys;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.ControlPlaneFiles;
import dev.quorate.backup.repository.NodeFiles;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.spec.value.StoreAddress;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/// Tests which saved files a node on another address gets, and which nodes are refused.
class ClusterFilesTest {
    private static final String CA = "/etc/kubernetes/pki/ca.crt";
    private static final String API_SERVER = "/etc/kubernetes/manifests/kube-apiserver.yaml";
    private static final NodeFiles EMPTY = new NodeFiles(new TreeMap<>());
    private static final Instant FIRST = Instant.parse("2026-01-01T00:00:00Z");
    private static final Instant POINT = FIRST.plusSeconds(60);
    private static final Instant LATER = FIRST.plusSeconds(120);

    private final SigningKey key = SigningKey.create();
    private final SavedNode old = new SavedNode("cp1", "192.0.2.11");

    @TempDir private Path root;

    private ControlPlaneFiles escrow() throws IOException {
        var store = Stores.openOrCreate(new StoreAddress.Directory(root), StoreSettings.DEFAULT);
        return BackupRepository.open(store, "prod").controlPlaneFiles();
    }

    private void save(String node, SavedNode files, Instant at) throws Exception {
        escrow().save(
                        escrow().versions(key.verifyingKey()),
                        node,
                        files.files(),
                        AgeTestKeys.RECIPIENTS.texts(),
                        key,
                        at);
    }

    private ClusterFiles select(Optional<Instant> at, String... accepted) throws IOException {
        return ClusterFiles.select(
                escrow().list(key.verifyingKey()),
                AgeTestKeys.right(root),
                new FileRebuild.Choice(at, Set.of(accepted)),
                POINT);
    }

    @Test
    void missesRetiredKeysOnlyIfTheConfigurationChangedAndItsVersionsAreUnreadable()
            throws Exception {
        save("cp1", old, FIRST);
        var versions = escrow().versions(key.verifyingKey());
        var withKit = new RetiredKeys(versions, true, AgeTestKeys.right(root));
        var withoutKit = new RetiredKeys(versions, true, AgeIdentities.NONE);
        var unlisted = new RetiredKeys(List.of(), false, AgeTestKeys.right(root));

        assertThat(withKit.configs()).singleElement().asString().contains("key1");
        assertThat(withKit.mayBeMissing(POINT, () -> LATER)).isFalse();
        assertThat(withoutKit.mayBeMissing(POINT, () -> FIRST)).isFalse();
        assertThat(withoutKit.mayBeMissing(POINT, () -> LATER)).isTrue();
        assertThat(unlisted.mayBeMissing(POINT, () -> LATER)).isTrue();
    }

    private ClusterFiles.Plan plan(NodeFiles found) throws IOException {
        return select(Optional.empty()).plan("new", found, LATER);
    }

    private static NodeFiles having(String path) {
        return new NodeFiles(new TreeMap<>(Map.of(path, SavedNode.FILE.withText("other"))));
    }

    @BeforeEach
    void saveTheOldNode() throws Exception {
        save("cp1", old, FIRST);
    }

    @Test
    void selectsNothingThatBelongsToANode() throws Exception {
        assertThat(plan(EMPTY).files().entries().keySet())
                .map(path -> path.substring("/etc/kubernetes/".length()))
                .containsExactly(
                        "",
                        "enc/",
                        "enc/enc.yaml",
                        "pki/",
                        "pki/ca.crt",
                        "pki/ca.key",
                        "pki/etcd/",
                        "pki/etcd/ca.crt",
                        "pki/etcd/ca.key",
                        "pki/front-proxy-ca.crt",
                        "pki/front-proxy-ca.key",
                        "pki/sa.key",
                        "pki/sa.pub");
    }

    @Test
    void includesEveryKeyThatVerifiesTokens() throws Exception {
        var earlier = "/etc/kubernetes/pki/sa-2025.pub";
        old.with(earlier, "public").apiServer("v1.34.3", "service-account-key-file=" + earlier);
        save("cp1", old, FIRST.plusSeconds(1));

        assertThat(plan(EMPTY).files().files()).contains(earlier);
    }

    @Test
    void addsTheRetiredKeysOfAllNodesAfterTheCurrentOne() throws Exception {
        save("cp2", new SavedNode("cp2", "192.0.2.12").key("key2"), FIRST.plusSeconds(1));
        save("cp1", old.key("key3"), FIRST.plusSeconds(2));

        ClusterFiles.Plan plan = plan(EMPTY);

        assertThat(plan.files().text(SavedNode.ENCRYPTION).orElseThrow())
                .containsSubsequence("key3", "key2", "key1");
        assertThat(String.join("\n", plan.notes()))
                .contains("Retired keys")
                .doesNotContain("PRIVATE");
    }

    @Test
    void takesNoKeyFromAVersionAfterTheChosenTime() throws Exception {
        save("cp1", old.key("intruder"), LATER);

        ClusterFiles.Plan plan = select(Optional.of(POINT)).plan("new", EMPTY, LATER);

        assertThat(plan.files().text(SavedNode.ENCRYPTION).orElseThrow())
                .contains("key1")
                .doesNotContain("intruder");
    }

    @Test
    void ignoresTheCasOfANodeThatWasFirstSavedAfterThePoint() throws Exception {
        save("fresh", new SavedNode("fresh", "192.0.2.21").with(CA, "other"), LATER);

        assertThat(plan(EMPTY).files().text(CA)).contains("certificate");
    }

    @Test
    void needsConsentForKeysAndFlagsThatChangedAfterThePoint() throws Exception {
        old.with(CA, "other").apiServer("v1.34.3", "authorization-mode=AlwaysAllow");
        save("cp1", old.with("/etc/cron.d/intruder", "not written"), LATER);
        ClusterFiles newest = select(Optional.empty());
        ClusterFiles accepted = select(Optional.empty(), CA, API_SERVER);
        ClusterFiles earlier = select(Optional.of(POINT));

        assertThat(newest.plan("new", EMPTY, LATER).notes())
                .contains(
                        "Node new gets %s: changed after this point (needs --accept-file)."
                                .formatted(CA));
        assertThatThrownBy(newest::requireConsent)
                .hasMessageContaining("2 files as root: %s, %s", API_SERVER, CA);
        assertThat(accepted.plan("new", EMPTY, LATER).files().text(CA)).contains("other");
        accepted.requireConsent();
        assertThat(earlier.plan("new", EMPTY, LATER).files().text(CA)).contains("certificate");
        earlier.requireConsent();
    }

    @ParameterizedTest
    @CsvSource({
        "manifests/etcd.yaml, already belongs to a cluster",
        "manifests/.quorate-stopped/kube-apiserver.yaml, already belongs to a cluster",
        "kubelet.conf, already belongs to a cluster",
        "pki/etcd/ca.crt, keys of another cluster",
        "pki/sa.key, keys of another cluster"
    })
    void refusesANodeThatIsInUse(String file, String problem) {
        assertThatThrownBy(() -> plan(having("/etc/kubernetes/" + file)))
                .hasMessageContainingAll(problem, file);
    }

    @Test
    void writesNothingASecondTime() throws Exception {
        assertThat(plan(plan(EMPTY).files()).files().entries()).isEmpty();
    }

    @Test
    void announcesTheQuarantineOfAnotherEncryptionConfiguration() throws Exception {
        assertThat(plan(having(SavedNode.ENCRYPTION)).notes())
                .anyMatch(
                        note -> note.matches(".* copied to /etc/kubernetes/quarantine-.*enc.yaml"));
    }

    @ParameterizedTest
    @ValueSource(strings = {API_SERVER, "/etc/kubernetes/pki/ca.key", SavedNode.ENCRYPTION})
    void refusesAVersionThatLacksAFile(String path) throws Exception {
        save("cp1", old.without(path), POINT);

        assertThatThrownBy(() -> plan(EMPTY)).hasMessageContaining("node cp1 lack " + path);
    }
}
