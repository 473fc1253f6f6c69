package dev.quorate.restore.simulation;

import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.DatedBytes;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.PutResult;
import dev.quorate.backup.store.StoreCapabilities;
import dev.quorate.backup.store.StoreCapabilities.ConditionalWrites;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.restore.simulation.Step.Fault.Kind;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Optional;
import java.util.stream.Stream;

/// The backup store client of one simulated process, with fault injection.
record FaultyStore(World world, SimulatedProcess program) implements BackupStore {
    @Override
    public PutResult put(ObjectKey key, ObjectSource source, PutCondition condition)
            throws IOException, InterruptedException {
        var written = new ByteArrayOutputStream();
        source.writeTo(written);
        var bytes = written.toByteArray();
        return program.effect(
                "put " + key,
                () -> {
                    var there = world.bucket().find(key);
                    if (there.isPresent() && condition == PutCondition.IF_ABSENT) {
                        return Arrays.equals(there.get().bytes(), bytes)
                                ? stored(bytes)
                                : new PutResult.AlreadyExists(find(key).orElseThrow());
                    }
                    world.put(program, key, storedBytes(key, bytes));
                    return stored(bytes);
                });
    }

    private static PutResult stored(byte[] bytes) {
        try {
            var digest = MessageDigest.getInstance("SHA-256").digest(bytes);
            return new PutResult.Stored(bytes.length, HexFormat.of().formatHex(digest));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    /// Returns the bytes that the store actually keeps. `cluster.json` and lineage records are
    /// never corrupted, because only an operator could repair them.
    private byte[] storedBytes(ObjectKey key, byte[] bytes) {
        if (key.text().endsWith("/cluster.json") || key.text().contains("/lineages/")) {
            return bytes;
        }
        if (program.injects(Kind.TRUNCATED_WRITE, key.text())) {
            return Arrays.copyOf(bytes, bytes.length / 2);
        }
        return program.injects(Kind.CORRUPTED_WRITE, key.text()) ? World.corrupted(bytes) : bytes;
    }

    @Override
    public InputStream open(ObjectKey key, long offset) throws IOException {
        program.reach();
        var bytes =
                world.bucket()
                        .find(key)
                        .orElseThrow(() -> new NoSuchFileException(key.text()))
                        .bytes();
        var from = (int) Math.min(offset, bytes.length);
        return new ByteArrayInputStream(bytes, from, bytes.length - from);
    }

    @Override
    public DatedBytes readDated(ObjectKey key, long offset, int length) {
        throw new UnsupportedOperationException("the simulation has no leaked keys");
    }

    @Override
    public Stream<StoredObject> list(String folder) {
        program.reachListing();
        return world
                .bucket()
                .listing(folder, world.now().minus(program.listingAge(folder)))
                .stream();
    }

    @Override
    public Optional<StoredObject> find(ObjectKey key) {
        program.reach();
        return world.bucket()
                .find(key)
                .map(item -> new StoredObject(key, item.bytes().length, item.modified()));
    }

    @Override
    public void delete(ObjectKey key) throws IOException {
        try {
            var _ =
                    program.effect(
                            "delete " + key,
                            () -> {
                                world.delete(program, key);
                                return key;
                            });
        } catch (InterruptedException never) {
            throw new IllegalStateException("unexpected interrupt", never);
        }
    }

    @Override
    public StoreCapabilities capabilities() {
        return new StoreCapabilities(ConditionalWrites.HONORED, ConditionalWrites.HONORED);
    }

    @Override
    public void close() {}
}
