package dev.quorate.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.claim.SettingsConfirmation;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/// Tests the escrow from which a lost state directory is recovered.
class EscrowTest {
    private static final int TOOL_DEADLINE_SECONDS = 30;
    private static final String SPEC =
            """
            apiVersion: quorate.dev/v1
            kind: EtcdCluster
            metadata: {name: prod}
            spec:
              version: 3.6.16
              members: 1
              hosts: [{name: a, local: true, address: 127.0.0.1, clientPort: 2379, peerPort: 2380, dataDir: /srv/a}]
            """;

    @TempDir private Path root;
    private BackupStore store;
    private Escrow escrow;
    private Path object;
    private ClusterSpec spec;
    private StoredClusterState stateRoot;
    private SigningKey key;

    @BeforeEach
    void createState() throws IOException {
        var address = new StoreAddress.Directory(root.resolve("store"));
        store = Stores.openOrCreate(address, StoreSettings.DEFAULT);
        escrow = BackupRepository.open(store, "prod").escrow();
        object = root.resolve("store/prod/escrow.age");
        spec =
                new SpecReader(address.path())
                        .readStored("spec", SPEC)
                        .orThrow()
                        .withEscrow(AgeTestKeys.RECIPIENTS.texts());
        stateRoot = ManagerState.open(root.resolve("home")).newCluster("prod");
        var validity = new ClusterPki.Validity(Duration.ofDays(9), Duration.ofDays(9));
        key = ClusterPki.create(stateRoot.pki(), "prod", validity, Instant.now()).signer();
        new SettingsGate(stateRoot).store(spec, SettingsConfirmation.NONE);
        stateRoot.write(record(Instant.EPOCH));
    }

    private static ClusterRecord record(Instant created) {
        return new ClusterRecord(
                ClusterRecord.FORMAT,
                "prod",
                "uid",
                new Incarnation("prod-1"),
                created,
                ClusterRecord.State.ACTIVE,
                "");
    }

    @AfterEach
    void closeStore() {
        store.close();
    }

    @Test
    void keepsTheEscrowOfANewerVersion() throws Exception {
        Files.createDirectories(object.getParent());
        Files.writeString(object, "newer");
        Files.write(
                object.resolveSibling("escrow.json"), SignedJson.write(Map.of("format", 2), key));

        assertThat(update(stateRoot).toString()).contains("written by a newer Quorate version");
        assertThat(object).hasContent("newer");
    }

    @Test
    void recoveryRecipientsCanUnpackEscrowWithTar() throws Exception {
        Files.writeString(stateRoot.scratch().resolve("large.db"), "not this");
        assertThat(update(stateRoot)).isEmpty();

        assertThat(Files.readString(object, StandardCharsets.ISO_8859_1))
                .startsWith("age-encryption.org/v1")
                .doesNotContain("PRIVATE KEY");
        var unpacked = unpack();
        for (var file : List.of("cluster.yaml", "record.json", "pki/peer-ca/current/key.pem")) {
            assertThat(unpacked.resolve(file))
                    .hasSameBinaryContentAs(stateRoot.directory().resolve(file));
        }
        assertThat(unpacked.resolve("pki/peer-ca/current")).isSymbolicLink();
        assertThat(unpacked.resolve("scratch")).doesNotExist();
    }

    @Test
    void uploadsOnlyIfEssentialStateOrStoredObjectChanged() throws Exception {
        assertThat(Escrow.outdated(stateRoot, spec)).isTrue();
        assertThat(uploads()).isTrue();
        Files.writeString(stateRoot.directory().resolve("records/indexes.json"), "{}");
        Files.writeString(stateRoot.pki().resolve(".key.pem.1.partial"), "half of it");
        assertThat(Escrow.outdated(stateRoot, spec)).isFalse();
        assertThat(uploads()).isFalse();

        stateRoot.openPki().issueClient("app", Duration.ofDays(1), Instant.now());
        assertThat(Escrow.outdated(stateRoot, spec)).isTrue();
        assertThat(uploads()).isTrue();
        Files.delete(object);
        Files.writeString(object, "replaced outside Quorate");
        assertThat(uploads()).isTrue();
        Files.delete(object);
        assertThat(uploads()).isTrue();
    }

    @Test
    void uploadToAnotherStoreLeavesEscrowOutdated() throws Exception {
        assertThat(escrow.update(stateRoot, spec, false, Instant.now())).isEmpty();

        assertThat(object).exists();
        assertThat(Escrow.outdated(stateRoot, spec)).isTrue();
    }

    /// Members would treat a new state directory as a foreign manager.
    @Test
    void recoveredStateKeepsManagerUid() throws Exception {
        var known = ManagerState.open(root.resolve("home")).managerUid();
        update(stateRoot);

        var found = recover();

        var next = ManagerState.open(root.resolve("next"));
        assertThat(next.managerUid(found)).isEqualTo(known).isNotEqualTo(next.managerUid());
        assertThat(new ClaimState(found).current()).isEqualTo(new ClaimState(stateRoot).current());
        new SettingsGate(found)
                .store(((ManagedSpec) spec).withMembers(3), SettingsConfirmation.NONE);
        assertThat(update(found)).isEmpty();
        assertThat(open().signed().archive().text("manager.json")).contains(known);
    }

    @Test
    void readsASpecThatAnEditorSavedAsUtf16() throws Exception {
        String text = Files.readString(stateRoot.specFile());
        Files.writeString(stateRoot.specFile(), text, StandardCharsets.UTF_16);

        assertThat(EscrowArchive.of(stateRoot).spec()).isEqualTo(text);
    }

    @Test
    void olderStateDoesNotOverwriteNewerEscrow() throws Exception {
        update(stateRoot);
        var recovered = recover();
        recovered.openPki().issueClient("app", Duration.ofDays(1), Instant.now());
        assertThat(update(recovered)).isEmpty();
        var newer = Files.readAllBytes(object);

        assertThat(update(stateRoot).orElseThrow())
                .contains("newer escrow", "quorate cluster take-over -c prod");
        assertThat(object).hasBinaryContent(newer);

        new ClaimState(stateRoot).raise(List.of(), new Random(1), "old");
        assertThat(uploads()).isTrue();
    }

    @Test
    void clusterRestoredUnderItsNameReplacesEscrowOfItsPredecessor() throws Exception {
        update(stateRoot);
        var successor = recover();
        Files.delete(successor.directory().resolve("records/escrow.json"));
        successor.write(record(Instant.EPOCH.plusSeconds(1)));

        assertThat(update(successor)).isEmpty();
        assertThat(update(stateRoot).orElseThrow()).contains("newer escrow");
    }

    @Test
    void doesNotOverwriteLastCopyOfCaKey() throws Exception {
        update(stateRoot);
        var whole = Files.readAllBytes(object);
        Files.delete(stateRoot.pki().resolve("peer-ca/current/key.pem"));

        assertThat(update(stateRoot).orElseThrow()).contains("key.pem");
        assertThat(object).hasBinaryContent(whole);
        // An incomplete escrow is better than none.
        Files.delete(object);
        assertThat(uploads()).isTrue();
    }

    /// The recipients are public, so anyone with write access to the store can encrypt a file.
    @ParameterizedTest
    @ValueSource(
            strings = {
                "echo '# changed' >>cluster.yaml",
                "echo added >pki/added",
                "rm record.json",
                "rm signature.json",
                "ln -sfn other pki/peer-ca/current"
            })
    void rejectsChangedContent(String change) throws Exception {
        update(stateRoot);
        var unpacked = unpack();
        var pack = "find * ! -type d | tar cf ../changed.tar -T -";
        shell(unpacked, pack);
        encrypt(Files.readAllBytes(root.resolve("changed.tar")));
        assertThat(open().signed().signer()).isEqualTo(key.verifyingKey());

        shell(unpacked, change + " && " + pack);
        encrypt(Files.readAllBytes(root.resolve("changed.tar")));

        expectRefusal(ErrorCode.ESCROW_DAMAGED, "sign");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "touch a; tar cPf ../bad.tar --transform s,a,pki/../../a, a",
                "ln -s /etc a; tar cf ../bad.tar a",
                "ln -s .. a; tar cf ../bad.tar a",
                "ln -s records pki; tar cf ../bad.tar pki",
                "mkdir -p pki/b; touch pki/b/c; ln -s b pki/a; tar cf ../bad.tar pki/a pki/a/c",
                "truncate -s 1G a; tar cSf ../bad.tar a"
            })
    void rejectsUnsafeEntries(String script) throws Exception {
        update(stateRoot);
        shell(Files.createDirectory(root.resolve("bad")), script);
        encrypt(Files.readAllBytes(root.resolve("bad.tar")));

        expectRefusal(ErrorCode.ESCROW_DAMAGED, "unsafe entry");
    }

    @Test
    void rejectsOtherSignerOtherClusterAndCorruption() throws Exception {
        update(stateRoot);
        var whole = Files.readAllBytes(object);
        var archive = EscrowArchive.of(stateRoot);

        encrypt(archive.pack("prod", 9, Instant.now(), SigningKey.create()));
        expectRefusal(ErrorCode.SIGNER_NOT_KNOWN, "--trust");
        encrypt(archive.pack("other", 9, Instant.now(), key));
        expectRefusal(ErrorCode.ESCROW_DAMAGED, "belongs to cluster other");
        encrypt("no tar file".repeat(99).getBytes(StandardCharsets.UTF_8));
        expectRefusal(ErrorCode.ESCROW_DAMAGED, "escrow.age");
        for (var length : new int[] {0, 30, 200, whole.length - 1}) {
            Files.write(object, Arrays.copyOf(whole, length));
            expectRefusal(ErrorCode.ESCROW_DAMAGED, "escrow.age");
        }
    }

    private void expectRefusal(ErrorCode code, String text) {
        assertThatThrownBy(this::open)
                .isInstanceOfSatisfying(
                        OperatorException.class, e -> assertThat(e.code()).isEqualTo(code))
                .hasMessageContaining(text);
    }

    private Optional<String> update(StoredClusterState state) throws InterruptedException {
        return escrow.update(state, spec, true, Instant.now()).map(Problem::text);
    }

    /// Detects an upload by comparing bytes, because encryption is randomized.
    private boolean uploads() throws Exception {
        var before = Files.exists(object) ? Files.readAllBytes(object) : new byte[0];
        assertThat(update(stateRoot)).isEmpty();
        return !Arrays.equals(before, Files.readAllBytes(object));
    }

    private Escrow.Opened open() throws IOException {
        return escrow.open(AgeTestKeys.right(root), List.of(key.verifyingKey().fingerprint()));
    }

    private StoredClusterState recover() throws IOException {
        var state = ManagerState.open(root.resolve("next")).newCluster("prod");
        var opened = open();
        opened.signed()
                .archive()
                .install(
                        state,
                        () -> new SettingsGate(state).store(spec, SettingsConfirmation.NONE));
        opened.recordIn(state);
        return state;
    }

    private void encrypt(byte[] content) throws IOException {
        Files.delete(object);
        try (var file = Files.newOutputStream(object);
                var out = AgeTestKeys.RECIPIENTS.encrypt(file)) {
            out.write(content);
        }
    }

    private Path unpack() throws Exception {
        try (var in = Files.newInputStream(object);
                var opened = AgeTestKeys.right(root).decrypt(in)) {
            Files.write(root.resolve("escrow.tar"), opened.readAllBytes());
        }
        var target = Files.createDirectory(root.resolve("unpacked"));
        shell(target, "tar xf ../escrow.tar");
        return target;
    }

    private void shell(Path directory, String script) throws Exception {
        var log = root.resolve("shell.log");
        var process =
                new ProcessBuilder("sh", "-ec", script)
                        .directory(directory.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start();
        assertThat(process.waitFor(TOOL_DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
        assertThat(process.exitValue()).as(Files.readString(log)).isZero();
    }
}
