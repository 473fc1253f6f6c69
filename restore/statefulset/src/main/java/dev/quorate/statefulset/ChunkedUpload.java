package dev.quorate.statefulset;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.manager.host.Upload;
import dev.quorate.restore.kubernetes.KubeStream;

import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;

/// Sends data in the format that `chunked` in `volume.sh` reads. An upload thus needs neither a
/// known length nor a temporary file.
final class ChunkedUpload extends OutputStream {
    /// The script starts one process for each chunk.
    private static final int CHUNK_BYTES = 4 << 20;

    private final KubeStream stream;

    private ChunkedUpload(KubeStream stream) {
        this.stream = stream;
    }

    static void send(Upload files, KubeStream stream) throws IOException, InterruptedException {
        var chunks = new ChunkedUpload(stream);
        try {
            files.writeTo(new BufferedOutputStream(chunks, CHUNK_BYTES));
            chunks.sendChunk(new byte[0], 0, 0);
        } catch (IOException failed) {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            throw failed;
        }
    }

    @Override
    public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        if (length > 0) {
            sendChunk(bytes, offset, length);
        }
    }

    private void sendChunk(byte[] bytes, int offset, int length) throws IOException {
        try {
            stream.send(new ByteArrayInputStream((length + "\n").getBytes(UTF_8)));
            stream.send(new ByteArrayInputStream(bytes, offset, length));
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
    }
}
