package dev.quorate.backup.store.azure;

import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.store.azure.AzureContainer.Write;
import dev.quorate.backup.store.remote.PartUpload;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;

/// Uploads one blob: with one request if it fits in one part, and otherwise as a list of blocks.
///
/// Staged blocks belong to the blob's name, and not to an upload. Two writers with the same block
/// IDs would commit a mixture of their content, so the IDs of each upload are random. Azure cannot
/// abort an upload; it deletes uncommitted blocks after a week.
final class AzureUpload implements PartUpload.Sender, AutoCloseable {
    private final AzureContainer container;
    private final String name;
    private final UUID id = UUID.randomUUID();
    private final PartUpload content;

    AzureUpload(AzureContainer container, String name, StoreSettings settings, long expectedBytes) {
        this.container = container;
        this.name = name;
        this.content = new PartUpload(this, settings, expectedBytes);
    }

    /// Returns the sink of the blob's bytes.
    PartUpload content() {
        return content;
    }

    @Override
    public void send(int number, byte[] buffer, int length) throws IOException {
        container.stage(
                name,
                blockId(number),
                length == buffer.length ? buffer : Arrays.copyOf(buffer, length));
    }

    /// Azure requires the same length of all IDs that a name has.
    private String blockId(int number) {
        String text = "%s-%05d".formatted(id, number);
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.US_ASCII));
    }

    /// Makes the blob visible.
    Write publish(PutCondition condition) throws IOException {
        if (content.parts() == 0) {
            return container.upload(name, buffered(), condition);
        }
        return commit(content.parts(), condition);
    }

    /// Like [#publish], but with blocks even for a small blob.
    Write publishAsBlocks(PutCondition condition) throws IOException {
        if (content.parts() > 0) {
            return publish(condition);
        }
        byte[] whole = buffered();
        if (whole.length == 0) {
            return commit(0, condition);
        }
        send(1, whole, whole.length);
        return commit(1, condition);
    }

    private Write commit(int blocks, PutCondition condition) throws IOException {
        List<String> ids = IntStream.rangeClosed(1, blocks).mapToObj(this::blockId).toList();
        return container.commit(name, ids, condition);
    }

    private byte[] buffered() {
        ByteBuffer bytes = content.buffered();
        return Arrays.copyOf(bytes.array(), bytes.limit());
    }

    @Override
    public void close() {
        content.close();
    }
}
