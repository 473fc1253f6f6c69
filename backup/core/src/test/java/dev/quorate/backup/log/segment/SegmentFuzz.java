package dev.quorate.backup.log.segment;

import com.github.luben.zstd.ZstdOutputStream;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.repository.AgeTestKeys;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.backup.snapshot.mvcc.KeyValue;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.Sha256;
import dev.quorate.manager.etcd.WatchClient.AuthState;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// The fuzz target for the segment reader. For any input, the reader must return the changes or a
/// descriptive error; any other exception is a bug.
///
/// Each input is tried in three ways: as a raw object, as an object with repaired lengths,
/// checksums, digest and signature, and as a segment body. For the body, the reader and
/// [ReferenceSegmentParser] must agree on whether it is valid.
public final class SegmentFuzz {
    private static final SigningKey KEY = SigningKey.create();
    private static final LogPosition START = LogPosition.start(Segments.LINEAGE, 10);
    private static final ChainKey CHAIN = ChainKey.of(new byte[ChainKey.BYTES]);
    private static final int SEEDED_REVISIONS = 3;

    private static final int HEAD_BYTES = SegmentFormat.FRAME_HEAD_BYTES;
    private static final int SIGNATURE_BYTES = 64;
    private static final int SIGNER_BYTES = KEY.verifyingKey().encoded().length;

    /// The size of the chain ID, H(last - 1) and one recipient in the footer of an encrypted
    /// segment.
    private static final int ENCRYPTION_BYTES =
            Long.BYTES + ChainHash.BYTES + 1 + 1 + AgeTestKeys.RECIPIENT.length();

    /// The size of the two keyspace digests and of the writer in the footer of a seed.
    private static final int KEYSPACE_BYTES = 4 * Long.BYTES + Integer.BYTES + 1 + "ops1".length();

    private static final Path FILE;
    private static final AgeIdentities IDENTITIES;

    static {
        try {
            var directory = Files.createTempDirectory("quorate-fuzz");
            FILE = directory.resolve("segment");
            IDENTITIES = AgeTestKeys.right(directory);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private SegmentFuzz() {}

    public static void fuzzerTestOneInput(byte[] input) throws IOException {
        run(input, _ -> {});
    }

    /// @param reached receives the message of each refusal
    public static void run(byte[] input, Consumer<String> reached) throws IOException {
        read(input, reached);
        var repaired = repaired(input);
        if (repaired.isPresent()) {
            read(repaired.get(), reached);
        }
        readBody(input, reached);
    }

    /// Writes the seed corpus: small valid segments and segment bodies.
    public static void writeSeeds(Path directory) throws IOException {
        var work = Files.createTempDirectory("quorate-seeds");
        var plain = Segments.write(work, START, SEEDED_REVISIONS, KEY);
        Files.copy(plain.file(), directory.resolve("plain"));
        var encryption = new SegmentEncryption(CHAIN, AgeTestKeys.RECIPIENTS);
        var start = LogPosition.start(Segments.LINEAGE, START.revision(), CHAIN);
        Files.copy(
                Segments.write(work, start, SEEDED_REVISIONS, KEY, encryption).file(),
                directory.resolve("sealed"));
        var bodies = new SegmentBody().revision(11).put("key", "value");
        Files.write(directory.resolve("put"), bodies.end().bytes());
        bodies.revision(12).delete("key").put("other", "").end().lease(77, 60);
        Files.write(directory.resolve("whole"), bodies.last().bytes());
    }

    /// @return whether the whole object could be read
    private static boolean read(byte[] object, Consumer<String> reached) throws IOException {
        var claim = Claim.of(object);
        try {
            var file =
                    SegmentFile.open(
                            Files.write(FILE, object), claim.lineage, claim.name, claim.signer);
            try (var cursor = file.read(IDENTITIES)) {
                readAll(cursor);
            }
            return true;
        } catch (SegmentException refused) {
            reached.accept(String.valueOf(refused.getMessage()));
            if (String.valueOf(refused.getMessage()).length()
                    <= refused.kind().text().length() + 2) {
                throw new AssertionError("error without a description", refused);
            }
            return false;
        } catch (OperatorException closed) {
            if (closed.failure() != Failure.WRONG_KEY) {
                throw closed;
            }
            return false;
        }
    }

    private static void readAll(SegmentCursor cursor) throws IOException {
        while (cursor.nextRevision()) {
            while (cursor.nextEvent()) {
                try {
                    KeyValue.decode(cursor.keyValue());
                } catch (SnapshotException named) {
                    // Consumers reject events that etcd could not have written.
                    if (named.finding().detail().isEmpty()) {
                        throw new AssertionError("finding without a description", named);
                    }
                }
            }
        }
        cursor.leases();
        cursor.samples();
    }

    /// The lineage and name from an object's own header, so that the name check does not reject it
    /// early.
    private record Claim(LineageId lineage, SegmentName name, VerifyingKey signer) {
        static Claim of(byte[] object) {
            try {
                var header = SegmentHeader.decode(object);
                return new Claim(
                        header.lineage(),
                        new SegmentName(
                                header.first(), header.last(), "00000000", header.encrypted()),
                        SegmentFooter.decode(object).signer());
            } catch (SegmentException none) {
                return new Claim(
                        Segments.LINEAGE,
                        new SegmentName(11, 11, "00000000", false),
                        KEY.verifyingKey());
            }
        }
    }

    /// Repairs an object as an attacker with the signing key would, keeping the fuzzer's changes to
    /// its fields and body.
    private static Optional<byte[]> repaired(byte[] input) {
        if (input.length < 2 * HEAD_BYTES + SegmentFormat.FOOTER_END_BYTES) {
            return Optional.empty();
        }
        var bytes = input.clone();
        var object = ByteBuffer.wrap(bytes);
        long footerBytes = object.getInt(bytes.length - 2 * Integer.BYTES);
        long headerBytes = HEAD_BYTES + (long) Integer.reverseBytes(object.getInt(Integer.BYTES));
        boolean sealed =
                footerBytes > HEAD_BYTES + 10
                        && footerBytes <= bytes.length
                        && object.getShort(bytes.length - (int) footerBytes + HEAD_BYTES + 8)
                                == SegmentFormat.ENCRYPTED;
        long fixedBytes =
                HEAD_BYTES
                        + 2L * Long.BYTES
                        + ChainHash.BYTES
                        + (sealed ? ENCRYPTION_BYTES : 0)
                        + KEYSPACE_BYTES
                        + 1
                        + SIGNER_BYTES
                        + SIGNATURE_BYTES
                        + SegmentFormat.FOOTER_END_BYTES;
        if (headerBytes < HEAD_BYTES + 22
                || footerBytes < fixedBytes
                || headerBytes + footerBytes > bytes.length) {
            return Optional.empty();
        }
        repairHeader(object, (int) headerBytes);
        repairFooter(object, bytes.length - (int) footerBytes, sealed ? ENCRYPTION_BYTES : 0);
        return Optional.of(bytes);
    }

    private static void repairHeader(ByteBuffer object, int bytes) {
        object.order(ByteOrder.LITTLE_ENDIAN).putInt(0, SegmentFormat.FRAME_MAGIC);
        object.order(ByteOrder.BIG_ENDIAN).put(HEAD_BYTES, SegmentFormat.HEADER_MAGIC);
        object.putLong(HEAD_BYTES + SegmentFormat.HEADER_MAGIC.length + 2, object.capacity());
        int crcAt = bytes - Integer.BYTES;
        object.putInt(crcAt, SegmentFormat.crc(object.array(), 0, crcAt));
    }

    private static void repairFooter(ByteBuffer object, int at, int encryptionBytes) {
        var bytes = object.array();
        int crcAt = bytes.length - SegmentFormat.FOOTER_END_BYTES;
        int signatureAt = crcAt - SIGNATURE_BYTES;
        int signerAt = signatureAt - SIGNER_BYTES;
        int digestAt = signerAt - 1 - KEYSPACE_BYTES - encryptionBytes - ChainHash.BYTES;
        object.order(ByteOrder.LITTLE_ENDIAN)
                .putInt(at, SegmentFormat.FRAME_MAGIC)
                .putInt(at + Integer.BYTES, bytes.length - at - HEAD_BYTES);
        object.order(ByteOrder.BIG_ENDIAN)
                .put(at + HEAD_BYTES, SegmentFormat.FOOTER_MAGIC)
                .putLong(digestAt - 2 * Long.BYTES, bytes.length)
                .put(digestAt, Sha256.newDigest().digest(Arrays.copyOf(bytes, at)))
                .put(signerAt - 1, (byte) SIGNER_BYTES)
                .put(signerAt, KEY.verifyingKey().encoded());
        object.put(signatureAt, KEY.sign(Arrays.copyOfRange(bytes, at + HEAD_BYTES, signatureAt)))
                .putInt(crcAt, SegmentFormat.crc(bytes, at, crcAt - at))
                .putInt(crcAt + 2 * Integer.BYTES, SegmentFormat.END_MAGIC);
    }

    private static void readBody(byte[] body, Consumer<String> reached) throws IOException {
        var plain = ReferenceSegmentParser.of(body, START);
        boolean whole = read(framed(body, plain), reached);
        if (whole != plain.valid()) {
            throw new AssertionError(
                    "%s according to the reader, %s according to the reference parser: %s"
                            .formatted(named(whole), named(plain.valid()), plain));
        }
    }

    private static String named(boolean whole) {
        return whole ? "whole" : "broken";
    }

    private static byte[] framed(byte[] body, ReferenceSegmentParser plain) throws IOException {
        var packed = new ByteArrayOutputStream();
        try (var zstd = new ZstdOutputStream(packed, 1)) {
            zstd.setChecksum(true);
            zstd.write(body);
        }
        long last = Math.max(START.revision() + 1, plain.end().revision());
        var draft =
                new Segment(
                        START.lineage(),
                        START.revision() + 1,
                        last,
                        START.hash(),
                        plain.end().hash(),
                        Math.max(plain.events(), last - START.revision()),
                        plain.leases(),
                        Segments.NOON,
                        Segments.NOON,
                        Segments.NOON,
                        AuthState.UNKNOWN,
                        List.of(),
                        0,
                        body.length,
                        START.hash(),
                        Optional.empty(),
                        KEY.verifyingKey(),
                        new Segment.Keyspace(
                                PublishedDigest.NONE,
                                PublishedDigest.NONE,
                                new WriterId("0a0b0c0d", "ops1")));
        long footerAt = (long) header(draft, 0).length + packed.size();
        int footerBytes = SegmentFooter.encode(draft, footerAt, KEY).length;
        var object = ByteBuffer.allocate((int) footerAt + footerBytes);
        object.put(header(draft, object.capacity())).put(packed.toByteArray());
        var digest = Sha256.newDigest();
        digest.update(object.array(), 0, object.position());
        var signed = draft.with(object.capacity(), ChainHash.of(digest.digest()));
        return object.put(SegmentFooter.encode(signed, footerAt, KEY)).array();
    }

    private static byte[] header(Segment segment, long objectBytes) {
        return new SegmentHeader(
                        segment.lineage(),
                        segment.first(),
                        segment.last(),
                        segment.before(),
                        objectBytes,
                        false)
                .encode();
    }
}
