package dev.quorate.manager.etcd.grpc;

import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.Status;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;

/// Leaves a gRPC response in its encoding.
final class RawResponse implements MethodDescriptor.Marshaller<byte[]> {
    @Override
    public InputStream stream(byte[] response) {
        throw new UnsupportedOperationException("responses are never encoded");
    }

    @Override
    public byte[] parse(InputStream in) {
        try {
            return read(in);
        } catch (IOException e) {
            throw Status.INTERNAL
                    .withDescription("invalid response")
                    .withCause(e)
                    .asRuntimeException();
        }
    }

    static byte[] read(InputStream in) throws IOException {
        if (!(in instanceof KnownLength)) {
            return in.readAllBytes();
        }
        var bytes = new byte[in.available()];
        if (in.readNBytes(bytes, 0, bytes.length) < bytes.length) {
            throw new EOFException("truncated response");
        }
        return bytes;
    }
}
