package dev.quorate.manager.claim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.Checkout;
import dev.quorate.OperatorException;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.claim.model.ClaimRecord;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.claim.model.ObservedToken;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecDiff;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.codec.SpecWriter;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

class SettingsGateTest {
    private static final String KEY =
            "age1zvkyg2lqzraa2lnjvqej32nkuu0ues2s82hzrye869xeexvn73equnujwj";
    private static final String OTHER_KEY =
            "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p";
    private static final String DEFAULTS = "backup: {store: 'file:///srv/one'}";
    private static final String LONGER = backup("retention: {window: 200d}");
    private static final String ENCRYPTED = backup("encryption: {recipients: [%s]}".formatted(KEY));
    private static final String WINDOW = "backup.retention.window";
    private static final SignedSettings UNREADABLE =
            new SignedSettings(Optional.empty(), true, List.of(KEY));

    @TempDir private Path root;
    private int machines;

    /// A row of the table in the class comment of [SettingsGate], for one kind of store.
    record Row(int number, String title, boolean configured, boolean uploads, boolean deletes) {}

    /// A gate, and the signed settings that it finds in a store.
    ///
    /// @param refusal the part of the refusal that tells the rows apart
    private record Situation(SettingsGate gate, SignedSettings store, String refusal) {}

    static List<Row> table() throws IOException {
        var rows = new ArrayList<Row>();
        for (String line : Files.readAllLines(Checkout.source("manager/claim/SettingsGate"))) {
            if (!line.matches("/// \\| \\d+ \\|.*")) {
                continue;
            }
            String[] cells = line.split(" *\\| *", -1);
            List<Boolean> stores =
                    switch (cells[3]) {
                        case "configured" -> List.of(true);
                        case "other" -> List.of(false);
                        case "any" -> List.of(true, false);
                        default -> throw new IllegalArgumentException(line);
                    };
            for (boolean configured : stores) {
                rows.add(
                        new Row(
                                Integer.parseInt(cells[1]),
                                cells[2],
                                configured,
                                cells[4].equals("yes"),
                                cells[5].equals("yes")));
            }
        }
        return rows;
    }

    @Test
    void tableHasARowForEachSituation() throws IOException {
        assertThat(table().stream().map(Row::number).distinct())
                .containsExactly(1, 2, 3, 4, 5, 6, 7, 8, 9, 10);
    }

    @ParameterizedTest
    @MethodSource("table")
    void followsTheTableInItsClassComment(Row row) throws IOException {
        Situation situation = situation(row.number());
        SettingsGate gate = situation.gate();

        Optional<OperatorException> refusal =
                gate.compare(situation.store(), row.configured()).deletionRefusal();
        boolean released = gate.release(situation.store(), row.configured()).isPresent();

        assertThat(released).as("uploads settings").isEqualTo(row.uploads());
        assertThat(refusal.isEmpty()).as("deletes").isEqualTo(row.deletes());
        assertThat(refusal.map(OperatorException::problem).orElse(""))
                .contains(situation.refusal());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    store: 'file:///srv/old'                                  | true
                    store: 's3://old'                                         | true
                    store: 's3://old', s3: {endpoint: 'https://own.example'}   | true
                    store: 's3://old', s3: {endpoint: 'https://other.example'} | false
                    store: 's3://new', s3: {endpoint: 'https://own.example'}   | false
                    """)
    void newPodInheritsThePrimaryOfTheSettingsThatItContinues(String earlier, boolean inherited)
            throws IOException {
        String own = "backup: {store: 's3://new', s3: {endpoint: 'https://own.example'}}";
        SettingsGate gate = manager(own);
        ClusterSpec signed = spec("backup: {%s}".formatted(earlier));

        gate.compare(signed(new ClaimState(gate.state()).current().token(), signed), true);

        assertThat(gate.state().formerStores().unmarked(spec(own)))
                .map(former -> former.address().id())
                .isEqualTo(
                        inherited
                                ? List.of(signed.backup().store().orElseThrow().id())
                                : List.of());
    }

    /// Starts from a manager that has uploaded a retention window of 200 days.
    private Situation situation(int row) throws IOException {
        SettingsGate gate = manager(LONGER);
        SignedSettings store = publish(gate, SignedSettings.NONE);
        String weakened = "without confirmation: " + WINDOW + " 200d -> 14d";
        return switch (row) {
            case 1 -> {
                SettingsGate laptop = manager(LONGER);
                new ClaimState(laptop.state()).inheritNextToken(ClaimRecord.Role.RESTORE_ONLY);
                yield new Situation(laptop, store, "this machine only restores");
            }
            case 2 -> {
                new ClaimState(gate.state()).recordUnknownSuccessor(Optional.of("succession"));
                // The file states the new value, which otherwise confirms it.
                storeFile(gate, backup("retention: {window: 14d}"));
                yield new Situation(gate, store, "an unknown key says");
            }
            case 3 -> {
                Files.writeString(gate.state().specFile(), SpecWriter.yaml(spec(DEFAULTS)));
                // The store has no settings, so that row 5 does not apply.
                yield new Situation(gate, SignedSettings.NONE, weakened);
            }
            case 4 -> {
                storeFile(gate, DEFAULTS);
                yield new Situation(gate, SignedSettings.NONE, weakened);
            }
            case 5 -> {
                SettingsGate pod = pod(DEFAULTS, store);
                pod.compare(store, true);
                yield new Situation(pod, store, weakened);
            }
            case 6 -> {
                SettingsGate newState = manager(ENCRYPTED);
                newState.compare(UNREADABLE, true);
                yield new Situation(newState, UNREADABLE, "in the store cannot be read");
            }
            case 7 -> {
                SignedSettings newer = withSpec(store, backup("retention: {window: 400d}"));
                yield new Situation(gate, newer, "this store has newer settings");
            }
            case 8 -> {
                var withJunk = new SignedSettings(store.newest(), true, List.of());
                yield new Situation(gate, withJunk, "missing, damaged or not trusted");
            }
            case 9 -> new Situation(gate, UNREADABLE, "missing, damaged or not trusted");
            case 10 -> {
                confirm(gate, DEFAULTS);
                yield new Situation(gate, store, "");
            }
            default -> throw new IllegalArgumentException("no situation for row " + row);
        };
    }

    @Test
    void refusesAWeakeningThatTheConfirmationLacks() throws IOException {
        SettingsGate gate = manager(backup("retention: {window: 200d, keep: 30}"));
        ClusterSpec weaker = spec(DEFAULTS);
        var onlyTheFirst = SettingsConfirmation.of(gate.weakenings(weaker).subList(0, 1));

        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() -> gate.store(weaker, onlyTheFirst))
                .withMessageContaining(
                        "this weakens the protection of cluster \"prod\": %s 200d -> 14d", WINDOW);
        assertThat(gate.state().specFile()).content().contains("200d");
    }

    @Test
    void comparesWithAForgottenCluster() throws IOException {
        SettingsGate gate = manager(LONGER);
        gate.state().write(gate.state().record().in(ClusterRecord.State.DESTROYED));

        assertThat(gate.weakenings(spec(DEFAULTS)))
                .extracting(SpecDiff.Change::field)
                .containsExactly(WINDOW);
    }

    @Test
    void confirmationOutlastsAnOutageOfTheStore() throws IOException {
        SettingsGate gate = manager(LONGER);
        SignedSettings store = publish(gate, SignedSettings.NONE);

        confirm(gate, backup("retention: {window: 30d}"));
        gate.store(spec(backup("retention: {window: 60d}")), SettingsConfirmation.NONE);

        assertThat(gate.compare(store, true).deletionRefusal()).isEmpty();
        assertThat(gate.release(store, true)).isPresent();
    }

    @Test
    void confirmationEndsWithItsPublication() throws IOException {
        SettingsGate gate = manager(LONGER);
        SignedSettings old = publish(gate, SignedSettings.NONE);
        confirm(gate, DEFAULTS);
        SignedSettings current = publish(gate, old);

        assertThat(gate.compare(old, true).deletionRefusal())
                .as("settings that were put back")
                .isEmpty();
        assertThat(gate.compare(old, false).deletionRefusal())
                .as("a secondary store that lags")
                .isEmpty();
        assertThat(gate.compare(withSpec(current, LONGER), true).deletionRefusal()).isPresent();
    }

    @Test
    void editedFileStaysUnconfirmedThroughOtherChanges() throws IOException {
        SettingsGate gate = manager(backup("retention: {window: 400d}"));
        confirm(gate, LONGER);
        Files.writeString(gate.state().specFile(), SpecWriter.yaml(spec(DEFAULTS)));
        assertThat(unconfirmed(gate)).containsExactly(WINDOW);

        gate.store(spec(backup("retention: {keep: 9}")), SettingsConfirmation.NONE);

        assertThat(unconfirmed(gate)).containsExactly(WINDOW);
        assertThat(gate.release(SignedSettings.NONE, true)).isEmpty();
        assertThat(gate.release(SignedSettings.NONE, false)).isEmpty();
        assertThat(gate.compare(SignedSettings.NONE, false).deletionRefusal()).isPresent();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '%',
            textBlock =
                    """
                    backup: {store: 'file:///srv/one', retention: {window: 200d}} | backup.retention.window: 200d | backup.retention.window: 14d | backup: {store: 'file:///srv/one', retention: {window: 14d}}
                    backup: {store: 'file:///srv/one', secondary: {store: 'file:///srv/two'}} | backup.secondary.store: file:///srv/two | backup.secondary.enabled: false | backup: {store: 'file:///srv/one', secondary: {enabled: false}}
                    backup: {store: 'file:///srv/one', encryption: {recipients: [KEY]}} | backup.encryption.recipients: [KEY] | backup.encryption.enabled: false | backup: {store: 'file:///srv/one', encryption: {enabled: false}}
                    backup: {store: 'file:///srv/one', escrow: {recipients: [KEY]}} | backup.escrow.recipients: [KEY] | backup.escrow.enabled: false | backup: {store: 'file:///srv/one', escrow: {enabled: false}}
                    backup: {store: 'file:///srv/one', snapshots: {cron: '*/5 * * * *'}} | backup.snapshots.cron: "*/5 * * * *" | backup.snapshots.cron: "0 * * * *" | backup: {store: 'file:///srv/one', snapshots: {cron: '0 * * * *'}}
                    objectives: {rpo: 1m} | objectives.rpo: 1m | objectives.enabled: false | objectives: {enabled: false}
                    drills: {cron: '0 5 * * *'} | drills.cron: "0 5 * * *" | drills.enabled: false | drills: {enabled: false}
                    """)
    void fileConfirmsOnlyWhatItStates(String before, String toKeep, String toConfirm, String stated)
            throws IOException {
        SettingsGate kept = manager(before.replace("KEY", KEY));
        SignedSettings store = publish(kept, SignedSettings.NONE);

        for (SettingsGate gate : List.of(kept, pod(DEFAULTS, store))) {
            storeFile(gate, DEFAULTS);
            OperatorException refusal = gate.compare(store, true).deletionRefusal().orElseThrow();
            assertThat(refusal.remedy().text())
                    .contains(
                            "`%s`".formatted(toKeep.replace("KEY", KEY)),
                            "`%s`".formatted(toConfirm));
            assertThat(gate.backupToken()).isEmpty();

            storeFile(gate, stated);
            assertThat(gate.compare(store, true).deletionRefusal()).isEmpty();
        }
    }

    @Test
    void omissionIsNotCoveredByAValueThatAnEarlierFileStated() throws IOException {
        SettingsGate gate = manager(DEFAULTS);
        storeFile(gate, LONGER);
        storeFile(gate, DEFAULTS);
        storeFile(gate, DEFAULTS);

        assertThat(unconfirmed(gate)).containsExactly(WINDOW);
    }

    @Test
    void omissionIsNotCoveredByAnInterruptedRegistration() throws IOException {
        SignedSettings store = publish(manager(LONGER), SignedSettings.NONE);
        StoredClusterState interrupted = unregistered();
        storeFile(new SettingsGate(interrupted), LONGER);

        storeFile(new SettingsGate(interrupted), DEFAULTS);
        SettingsGate gate = activate(interrupted);

        assertThat(gate.release(store, true)).isEmpty();
        assertThat(unconfirmed(gate)).containsExactly(WINDOW);
    }

    @Test
    void newPodWithOtherPoliciesOutdatesTheOldOne() throws IOException {
        SettingsGate old = manager(DEFAULTS);
        SignedSettings first = publish(old, SignedSettings.NONE);

        assertThat(token(publish(pod(DEFAULTS, first), first))).isEqualTo(token(first));
        assertThat(
                        new ClaimState(old.state())
                                .current()
                                .admits(token(publish(pod(LONGER, first), first))))
                .isFalse();
    }

    @Test
    void keepsTheSignedRecipientsOnlyIfTheSpecNamesNone() throws IOException {
        SignedSettings store = publish(manager(ENCRYPTED), SignedSettings.NONE);

        assertThat(recipients(pod(DEFAULTS, store), store)).containsExactly(KEY);
        assertThat(recipients(pod(ENCRYPTED.replace(KEY, OTHER_KEY), store), store))
                .containsExactly(OTHER_KEY);
        assertThat(recipients(pod(backup("encryption: {enabled: false}"), store), store)).isEmpty();
    }

    @Test
    void keepsTheRecipientsOfAStoreThatIsNamedByAnOption() throws IOException {
        SignedSettings store = publish(manager(ENCRYPTED), SignedSettings.NONE);

        assertThat(manager(DEFAULTS).compare(store, false).keptRecipients()).containsExactly(KEY);
    }

    @Test
    void junkBesideTheSettingsOfASecondaryStoreStopsNothing() throws IOException {
        SettingsGate gate = manager(DEFAULTS);
        var withJunk =
                new SignedSettings(publish(gate, SignedSettings.NONE).newest(), true, List.of());

        assertThat(gate.compare(withJunk, false).deletionRefusal()).isEmpty();
        assertThat(gate.compare(UNREADABLE, false).deletionRefusal()).isPresent();
    }

    @Test
    void newSigningKeyDropsWhatTheOldOneHasSigned() throws IOException {
        SettingsGate gate = manager(DEFAULTS);
        SignedSettings forged = withSpec(publish(gate, SignedSettings.NONE), ENCRYPTED);
        assertThat(recipients(gate, forged)).containsExactly(KEY);

        ClusterPki.replaceSigner(gate.state().pki(), SigningKey.create());

        assertThat(recipients(gate, UNREADABLE)).isEmpty();
        assertThat(gate.release(UNREADABLE, true)).isPresent();
    }

    @Test
    void managerReplacesItsUnreadableSettingsBeforeItPrunes() throws IOException {
        SettingsGate gate = manager(ENCRYPTED);
        publish(gate, SignedSettings.NONE);

        SettingsGate.Comparison compared = gate.compare(UNREADABLE, true);

        assertThat(compared.settingsRefusal()).isEmpty();
        assertThat(compared.deletionRefusal().orElseThrow().remedy().text())
                .contains("quorate backup now -c prod");
    }

    @Test
    void newStateNeedsAConfirmationToReplaceUnreadableSettings() throws IOException {
        SettingsGate gate = manager(DEFAULTS);

        assertThat(gate.release(UNREADABLE, true)).isEmpty();
        assertThat(recipients(gate, UNREADABLE)).containsExactly(KEY);
        assertThat(unconfirmed(gate)).contains(WINDOW, "backup.retention.keep");

        confirm(gate, ENCRYPTED);
        assertThat(gate.release(UNREADABLE, true)).isPresent();
    }

    @Test
    void machineThatOnlyRestoresFollowsTheManager() throws IOException {
        SettingsGate manager = manager(ENCRYPTED);
        SignedSettings first = publish(manager, SignedSettings.NONE);
        SettingsGate laptop = manager(ENCRYPTED);
        new ClaimState(laptop.state()).inheritNextToken(ClaimRecord.Role.RESTORE_ONLY);
        assertThat(observe(laptop, first)).isTrue();

        confirm(manager, ENCRYPTED.replace(KEY, OTHER_KEY));
        SignedSettings second = publish(manager, first);

        assertThat(observe(laptop, second)).isTrue();
        assertThat(new ClaimState(laptop.state()).current().token()).isEqualTo(token(second));
        assertThat(recipients(laptop, second)).containsExactly(OTHER_KEY);
        assertThat(laptop.release(second, true)).isEmpty();
        assertThat(laptop.release(SignedSettings.NONE, false)).isEmpty();
        assertThat(laptop.compare(second, true).deletionRefusal()).isPresent();
    }

    private SettingsGate manager(String fields) throws IOException {
        StoredClusterState state = unregistered();
        new SettingsGate(state).store(spec(fields), SettingsConfirmation.NONE);
        return activate(state);
    }

    private StoredClusterState unregistered() throws IOException {
        StoredClusterState state =
                ManagerState.open(root.resolve("home-" + ++machines)).newCluster("prod");
        ClusterPki.createSigner(state.pki());
        return state;
    }

    private static SettingsGate activate(StoredClusterState state) throws IOException {
        state.write(
                new ClusterRecord(
                        ClusterRecord.FORMAT,
                        "prod",
                        "uid",
                        new Incarnation("prod-1"),
                        Instant.EPOCH,
                        ClusterRecord.State.ACTIVE,
                        "",
                        true));
        return new SettingsGate(state);
    }

    private SettingsGate pod(String fields, SignedSettings store) throws IOException {
        SettingsGate gate = manager(fields);
        storeFile(gate, fields);
        new ClaimState(gate.state()).inheritNextToken(ClaimRecord.Role.NEW_MANAGER);
        assertThat(observe(gate, store)).isTrue();
        return gate;
    }

    /// Returns whether the state is current according to the store's token.
    private static boolean observe(SettingsGate gate, SignedSettings store) throws IOException {
        return new ClaimState(gate.state())
                .compare(List.of(ObservedToken.inStore(token(store))))
                .isEmpty();
    }

    private static void storeFile(SettingsGate gate, String fields) throws IOException {
        gate.storeFile(spec(fields), SpecDiff.writtenFields(yaml(fields)));
    }

    private static void confirm(SettingsGate gate, String fields) throws IOException {
        gate.store(spec(fields), SettingsConfirmation.of(gate.weakenings(spec(fields))));
    }

    private static SignedSettings publish(SettingsGate gate, SignedSettings store)
            throws IOException {
        SettingsGate.Released released = gate.release(store, true).orElseThrow();
        gate.recordPublished(released);
        return signed(released.token(), released.spec());
    }

    private static SignedSettings withSpec(SignedSettings store, String fields) {
        return signed(token(store), spec(fields));
    }

    private static SignedSettings signed(FencingToken token, ClusterSpec spec) {
        return new SignedSettings(
                Optional.of(new SignedSettings.Version("uid", token, spec)), false, List.of());
    }

    private static FencingToken token(SignedSettings store) {
        return store.newest().orElseThrow().token();
    }

    private static List<String> recipients(SettingsGate gate, SignedSettings store)
            throws IOException {
        gate.compare(store, true);
        return gate.recipients(new SettingsFiles(gate.state()).spec());
    }

    private static List<String> unconfirmed(SettingsGate gate) throws IOException {
        return gate.unconfirmed(new SettingsFiles(gate.state()).spec()).stream()
                .flatMap(found -> found.changes().stream())
                .map(SpecDiff.Change::field)
                .toList();
    }

    private static String backup(String fields) {
        return "backup: {store: 'file:///srv/one', %s}".formatted(fields);
    }

    private static ClusterSpec spec(String fields) {
        return SpecReader.readPublished(yaml(fields)).orElseThrow();
    }

    private static String yaml(String fields) {
        return "{apiVersion: quorate.dev/v1, kind: EtcdCluster, metadata: {name: prod}, spec: {external: {endpoints: ['http://127.0.0.1:1']}, %s}}"
                .formatted(fields);
    }
}
