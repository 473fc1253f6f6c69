package dev.quorate.manager.etcd.grpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;

import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.StatusException;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/// Reads ranges of keys from one member, and leaves each key in etcd's encoding. Decoding would be
/// most of the cost of reading a whole database. Several threads may use one reader.
public final class RangeReader implements AutoCloseable {
    private static final MethodDescriptor<RangeRequest, byte[]> RANGE =
            KVGrpc.getRangeMethod().toBuilder(
                            KVGrpc.getRangeMethod().getRequestMarshaller(), new RawResponse())
                    .build();

    /// The lowest key as the start of a range, and "no limit" as its end.
    private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

    private static final long PAGE_KEYS_MIN = 16;
    private static final long PAGE_KEYS_MAX = 4096;
    private static final long PAGE_BYTES = 2 << 20;

    private final ChannelPool channels;
    private final Endpoint member;
    private final Duration deadline;

    /// Receives one encoded `mvccpb.KeyValue`.
    @FunctionalInterface
    public interface Visitor {
        void visit(byte[] response, int offset, int length);
    }

    /// @param deadline for each page
    public RangeReader(Endpoint member, ClientCredentials credentials, Duration deadline) {
        this.channels = new ChannelPool(credentials);
        this.member = member;
        this.deadline = deadline;
    }

    /// Visits the keys of a range in key order, holding one page in memory. A page that is too
    /// large is requested again with a smaller limit.
    ///
    /// For each page, etcd counts all remaining keys of the range (`treeIndex.Revisions` in
    /// `server/storage/mvcc/index.go`). Divide many keys into ranges of about one page.
    ///
    /// @param first the first key; empty for the lowest
    /// @param end the key after the range; empty for no limit
    /// @param revision one that the member has applied and not compacted
    public void forEach(byte[] first, byte[] end, long revision, Visitor visitor)
            throws EtcdException, InterruptedException {
        // The revision determines the result, so the read needs no leader.
        RangeRequest.Builder request =
                RangeRequest.newBuilder()
                        .setKey(bound(first))
                        .setRangeEnd(bound(end))
                        .setRevision(revision)
                        .setSerializable(true)
                        .setLimit(PAGE_KEYS_MAX);
        while (true) {
            byte[] page = read(request);
            Optional<ByteString> next = visit(page, visitor);
            if (next.isEmpty()) {
                return;
            }
            request.setKey(next.get());
            request.setLimit(
                    page.length < PAGE_BYTES
                            ? Math.min(2 * request.getLimit(), PAGE_KEYS_MAX)
                            : PAGE_KEYS_MIN);
        }
    }

    private static ByteString bound(byte[] key) {
        return key.length == 0 ? ZERO : ByteString.copyFrom(key);
    }

    private byte[] read(RangeRequest.Builder request) throws EtcdException, InterruptedException {
        while (true) {
            boolean oneKey = request.getLimit() == 1;
            int bytesMax = oneKey ? ResponseLimit.INDIVISIBLE_BYTES : ResponseLimit.USUAL_BYTES;
            CallOptions options = GrpcEtcd.within(deadline).withMaxInboundMessageSize(bytesMax);
            try {
                return channels.to(member).call(RANGE, request.build(), options);
            } catch (StatusException refused) {
                EtcdException failure = GrpcFailures.of(member, "range read", deadline, refused);
                if (oneKey || failure.kind() != EtcdException.Kind.TOO_LARGE) {
                    throw ResponseLimit.explain(failure, bytesMax);
                }
                request.setLimit(Math.max(1, request.getLimit() / PAGE_KEYS_MIN));
            }
        }
    }

    /// Returns the first key of the next page, if there is one.
    private Optional<ByteString> visit(byte[] page, Visitor visitor) throws EtcdException {
        CodedInputStream in = CodedInputStream.newInstance(page);
        boolean more = false;
        int offset = 0;
        int length = 0;
        try {
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                switch (WireFormat.getTagFieldNumber(tag)) {
                    case RangeResponse.KVS_FIELD_NUMBER -> {
                        length = in.readRawVarint32();
                        offset = in.getTotalBytesRead();
                        in.skipRawBytes(length);
                        visitor.visit(page, offset, length);
                    }
                    case RangeResponse.MORE_FIELD_NUMBER -> more = in.readBool();
                    default -> in.skipField(tag);
                }
            }
            if (!more) {
                return Optional.empty();
            }
            return Optional.of(
                    KeyValue.parser().parseFrom(page, offset, length).getKey().concat(ZERO));
        } catch (IOException invalid) {
            throw new EtcdException(
                    EtcdException.Kind.OTHER, member + ": invalid range response", invalid);
        }
    }

    @Override
    public void close() {
        channels.close();
    }
}
