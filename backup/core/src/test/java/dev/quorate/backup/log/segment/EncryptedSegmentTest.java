package dev.quorate.backup.log.segment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.segment.SegmentException.Kind;
import dev.quorate.backup.repository.AgeTestKeys;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.spec.value.StoreAddress;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;

/// Tests encrypted segments: only recipients can read them, they reveal nothing about the data, and
/// they can be merged and continued without an identity.
class EncryptedSegmentTest {
    private static final SigningKey KEY = SigningKey.create();
    private static final ChainKey CHAIN = ChainKey.random();
    private static final SegmentEncryption ENCRYPTION =
            new SegmentEncryption(CHAIN, AgeTestKeys.RECIPIENTS);
    private static final LogPosition START = LogPosition.start(Segments.LINEAGE, 10, CHAIN);

    @TempDir private Path directory;
    private LocalSegment sealed;
    private byte[] bytes;
    private AgeIdentities right;

    @BeforeEach
    void seal() throws Exception {
        sealed = Segments.write(directory, START, 20, KEY, ENCRYPTION);
        bytes = Files.readAllBytes(sealed.file());
        right = AgeTestKeys.right(directory);
    }

    private SegmentFile open(byte[] content) throws IOException {
        var file = Files.write(directory.resolve("changed"), content);
        return SegmentFile.open(file, Segments.LINEAGE, sealed.name(), KEY.verifyingKey());
    }

    @Test
    void mergesWithoutIdentity() throws Exception {
        try (var tail = ActiveSegment.open(directory.resolve("tail"), START, ENCRYPTION)) {
            for (long revision = 11; revision <= 30; revision++) {
                Segments.add(tail, revision);
                if (revision % 10 == 0) {
                    tail.finish(directory, Segments.FOOTER_DATA, KEY);
                }
            }
            sealed = tail.merge(directory, KEY);
        }

        var file = open(Files.readAllBytes(sealed.file()));

        assertThat(Segments.read(file, right)).isEqualTo(range(11, 30));
    }

    private static List<Long> range(long first, long last) {
        return LongStream.rangeClosed(first, last).boxed().toList();
    }

    @Test
    void recipientReadsWhatWasWritten() throws Exception {
        var file = open(bytes);

        assertThat(sealed.name().toString()).endsWith(".qlog.zst.age");
        assertThat(Segments.read(file, right)).isEqualTo(range(11, 30));
        try (var cursor = file.read(right)) {
            assertThat(cursor.samples()).isEqualTo(Segments.FOOTER_DATA.samples());
            while (cursor.nextRevision()) {
                // Read to the end, where the chain hash is checked.
            }
            assertThat(cursor.position()).isEqualTo(sealed.end());
            assertThat(cursor.leases()).hasSize(2);
        }
    }

    @Test
    void errorNamesRecipientsWhenIdentityIsMissingOrWrong() throws Exception {
        var file = open(bytes);

        for (var others : List.of(AgeIdentities.NONE, AgeTestKeys.wrong(directory))) {
            assertThatThrownBy(() -> file.read(others))
                    .isInstanceOfSatisfying(
                            OperatorException.class,
                            refused -> {
                                assertThat(refused.failure()).isEqualTo(Failure.WRONG_KEY);
                                assertThat(refused.problem()).contains(AgeTestKeys.RECIPIENT);
                            });
        }
    }

    @Test
    void unencryptedFieldsCannotConfirmGuess() {
        var segment = sealed.segment();
        var plain = new LogPosition.Tracker(START, ChainKey.NONE);
        for (long revision = 11; revision <= 30; revision++) {
            plain.begin(revision);
            for (var change : Segments.changes(revision)) {
                plain.event(change.deletion(), StandardCharsets.UTF_8.encode(change.bytes()));
            }
            plain.end();
        }

        // An attacker who knows all but the last value could compute an unkeyed chain hash and
        // HashKV.
        assertThat(segment.after()).isNotEqualTo(plain.position().hash());
        assertThat(segment.samples()).isEmpty();
        var mark = Segments.FOOTER_DATA.samples().getFirst();
        var masked = segment.encryption().orElseThrow().samples().getFirst();
        assertThat(masked.revision()).isEqualTo(mark.revision());
        assertThat(masked.hash()).isNotEqualTo(mark.hash());
        var text = new String(bytes, StandardCharsets.ISO_8859_1);
        assertThat(text).doesNotContain("key 30.0=");
        assertThat(text).doesNotContain(new String(CHAIN.bytes(), StandardCharsets.ISO_8859_1));
        assertThat(CHAIN.toString()).hasSizeLessThan(32);
    }

    @Test
    void sameChangesWithAnotherKeyFormAnotherChain() throws Exception {
        var other = new SegmentEncryption(ChainKey.random(), AgeTestKeys.RECIPIENTS);
        var start = LogPosition.start(Segments.LINEAGE, 10, other.key());

        var again = Segments.write(directory, start, 20, KEY, other);

        assertThat(again.end()).isNotEqualTo(sealed.end());
        assertThat(again.segment().chain()).isNotEqualTo(sealed.segment().chain());
    }

    @Test
    void reportsTruncationAtEveryOffset() {
        for (int length = 0; length < bytes.length; length++) {
            var cut = Arrays.copyOf(bytes, length);
            assertThat(catchThrowableOfType(SegmentException.class, () -> open(cut)).kind())
                    .as("cut at byte %d", length)
                    .isEqualTo(Kind.TRUNCATED);
        }
    }

    @Test
    void reportsCorruptionOfEveryByte() {
        for (int at = 0; at < bytes.length; at++) {
            var changed = bytes.clone();
            changed[at] ^= (byte) (1 << (at % 8));
            assertThat(catchThrowableOfType(SegmentException.class, () -> open(changed)).kind())
                    .as("byte %d", at)
                    .isEqualTo(Kind.CORRUPT);
        }
    }

    @Test
    void rejectsBodyOfAnotherSegment() throws Exception {
        // The attacker has the signing key but not the chain key.
        var other = new SegmentEncryption(ChainKey.random(), AgeTestKeys.RECIPIENTS);
        var foreign = Segments.write(directory, START, 20, KEY, other);
        var draft = foreign.segment();
        var seal = draft.encryption().orElseThrow();
        var body = Files.readAllBytes(foreign.file());
        long footerBytes = SegmentFooter.length(body);
        long footerAt = body.length - footerBytes;
        var lie =
                new Segment(
                        draft.lineage(),
                        draft.first(),
                        draft.last(),
                        draft.before(),
                        draft.after(),
                        draft.events(),
                        draft.leases(),
                        draft.notBefore(),
                        draft.lastNotBefore(),
                        draft.notAfter(),
                        draft.auth(),
                        draft.samples(),
                        draft.objectBytes(),
                        draft.bodyBytes(),
                        draft.contentSha256(),
                        Optional.of(
                                new EncryptionHeader(
                                        CHAIN.id(),
                                        seal.beforeLast(),
                                        seal.samples(),
                                        seal.recipients())),
                        KEY.verifyingKey(),
                        new Segment.Keyspace(
                                PublishedDigest.NONE,
                                PublishedDigest.NONE,
                                new WriterId("0a0b0c0d", "ops1")));
        var footer = SegmentFooter.encode(lie, footerAt, KEY);
        System.arraycopy(footer, 0, body, (int) footerAt, footer.length);

        var opened = open(body);

        assertThat(catchThrowableOfType(SegmentException.class, () -> opened.read(right)).kind())
                .isEqualTo(Kind.CHAIN_BROKEN);
    }

    @Test
    void bodyIsAgeFile() throws Exception {
        int headerBytes = 8 + ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).getInt(4);
        var middle =
                Arrays.copyOfRange(bytes, headerBytes, bytes.length - SegmentFooter.length(bytes));

        assertThat(new String(middle, StandardCharsets.ISO_8859_1))
                .startsWith("age-encryption.org/v1\n");
    }

    @Test
    void continuesAndListsArchiveWithoutIdentity() throws Exception {
        try (var store = store()) {
            var log = ChangeLog.open(store, "test", KEY.verifyingKey());
            log.publish(sealed);
            var newest = log.newest(Segments.LINEAGE).orElseThrow();
            var end = new LogPosition(Segments.LINEAGE, newest.last(), newest.segment().after());
            var next = Segments.write(directory, end, 5, KEY, ENCRYPTION);
            log.publish(next);

            assertThat(log.catalog().runs()).hasSize(1);
            assertThat(log.beforeLast(newest, directory.resolve("unused")))
                    .contains(Segments.write(directory, START, 19, KEY, ENCRYPTION).end().hash());
            assertThat(read(log.withIdentities(right), 10)).isEqualTo(range(11, 35));
            assertThatThrownBy(() -> read(log, 10)).isInstanceOf(OperatorException.class);
        }
    }

    @Test
    void detectsWrongIdentityBeforeDownload() throws Exception {
        try (var store = store()) {
            var log = ChangeLog.open(store, "test", KEY.verifyingKey());
            log.publish(sealed);
            var segments = log.catalog().segments();

            log.withIdentities(right).requireDecryptable(segments);
            assertThatThrownBy(() ->
                            log.withIdentities(AgeTestKeys.wrong(directory))
                                    .requireDecryptable(segments))
                    .isInstanceOfSatisfying(
                            OperatorException.class,
                            refused -> assertThat(refused.failure()).isEqualTo(Failure.WRONG_KEY));
        }
    }

    @Test
    void doesNotMixChainsWithDifferentKeys() throws Exception {
        var other = new SegmentEncryption(ChainKey.random(), AgeTestKeys.RECIPIENTS);
        try (var store = store()) {
            var log = ChangeLog.open(store, "test", KEY.verifyingKey()).withIdentities(right);
            log.publish(sealed);
            var start = LogPosition.start(Segments.LINEAGE, 25, other.key());
            log.publish(Segments.write(directory, start, 15, KEY, other));

            assertThat(log.catalog().runs()).hasSize(2);
            assertThat(read(log, 10)).isEqualTo(range(11, 30));
            assertThat(read(log, 25)).isEqualTo(range(26, 40));
        }
    }

    private BackupStore store() throws IOException {
        return Stores.openOrCreate(
                new StoreAddress.Directory(directory.resolve("store")), StoreSettings.DEFAULT);
    }

    private List<Long> read(ChangeLog log, long after) throws IOException {
        var revisions = new ArrayList<Long>();
        var scratch = ScratchDirectory.at(directory.resolve("scratch"));
        try (var cursor = log.read(log.catalog(), Segments.LINEAGE, after, scratch)) {
            while (cursor.nextRevision()) {
                revisions.add(cursor.revision());
            }
            assertThat(cursor.unusable()).isEmpty();
        }
        return revisions;
    }
}
