package dev.quorate.manager.etcd.grpc;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;

import dev.quorate.manager.etcd.WatchStream.Change;
import dev.quorate.manager.etcd.WatchStream.Message;
import dev.quorate.manager.etcd.proto.Event;
import dev.quorate.manager.etcd.proto.KeyValue;
import dev.quorate.manager.etcd.proto.ResponseHeader;
import dev.quorate.manager.etcd.proto.WatchGrpc;
import dev.quorate.manager.etcd.proto.WatchRequest;
import dev.quorate.manager.etcd.proto.WatchResponse;

import io.grpc.MethodDescriptor;
import io.grpc.Status;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/// A watch response, decoded by hand so that each `KeyValue` stays in etcd's encoding. Parsing and
/// re-encoding it would be most of the cost of an event.
///
/// @param created whether the response confirms the watch
/// @param bytes the size on the wire, which counts for the last part of a response
/// @param remainder the events that are not decoded yet
record WatchResponseDecoder(
        boolean created, Message message, int bytes, Optional<Remainder> remainder) {
    /// Decoded deletions take several times their size on the wire, so a response is decoded in
    /// parts.
    private static final int PART_BYTES = 2 << 20;

    /// @param fragment whether etcd has marked the response as a fragment
    @SuppressWarnings("ArrayRecordComponent")
    record Remainder(byte[] response, int offset, boolean fragment) {
        WatchResponseDecoder decodeNext() throws IOException {
            return decode(response, offset, fragment);
        }
    }

    /// The Watch method, using this decoder.
    static final MethodDescriptor<WatchRequest, WatchResponseDecoder> METHOD =
            WatchGrpc.getWatchMethod().toBuilder(
                            WatchGrpc.getWatchMethod().getRequestMarshaller(), new Decoder())
                    .build();

    private static final int VARINT = 0;
    private static final int DELIMITED = 2;

    private static final int HEADER = tag(WatchResponse.HEADER_FIELD_NUMBER, DELIMITED);
    private static final int CREATED = tag(WatchResponse.CREATED_FIELD_NUMBER, VARINT);
    private static final int CANCELED = tag(WatchResponse.CANCELED_FIELD_NUMBER, VARINT);
    private static final int COMPACTED = tag(WatchResponse.COMPACT_REVISION_FIELD_NUMBER, VARINT);
    private static final int REASON = tag(WatchResponse.CANCEL_REASON_FIELD_NUMBER, DELIMITED);
    private static final int FRAGMENT = tag(WatchResponse.FRAGMENT_FIELD_NUMBER, VARINT);
    private static final int EVENTS = tag(WatchResponse.EVENTS_FIELD_NUMBER, DELIMITED);
    private static final int TYPE = tag(Event.TYPE_FIELD_NUMBER, VARINT);
    private static final int KV = tag(Event.KV_FIELD_NUMBER, DELIMITED);
    private static final int MOD_REVISION = tag(KeyValue.MOD_REVISION_FIELD_NUMBER, VARINT);
    private static final int LEASE = tag(KeyValue.LEASE_FIELD_NUMBER, VARINT);

    /// Returns the size on the wire of the whole response.
    int responseBytes() {
        return remainder.map(rest -> rest.response().length).orElse(bytes);
    }

    private static int tag(int field, int wireType) {
        return field << 3 | wireType;
    }

    /// @throws InvalidProtocolBufferException if the bytes are not a `WatchResponse`
    static WatchResponseDecoder decode(byte[] bytes) throws IOException {
        return decode(bytes, 0, false);
    }

    private static WatchResponseDecoder decode(byte[] bytes, int offset, boolean inFragment)
            throws IOException {
        var in = CodedInputStream.newInstance(bytes);
        in.skipRawBytes(offset);
        boolean created = false;
        boolean canceled = false;
        boolean fragment = inFragment;
        long compactRevision = 0;
        long revision = 0;
        var reason = "";
        var changes = List.<Change>of();
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            if (tag == EVENTS) {
                if (changes.isEmpty()) {
                    changes = new ArrayList<>();
                }
                changes.add(change(in, bytes));
                int read = in.getTotalBytesRead();
                if (read - offset >= PART_BYTES && read < bytes.length && bytes[read] == EVENTS) {
                    return new WatchResponseDecoder(
                            created,
                            new Message.Changed(changes, true),
                            0,
                            Optional.of(new Remainder(bytes, read, fragment)));
                }
            } else if (tag == HEADER) {
                revision = ResponseHeader.parseFrom(in.readByteArray()).getRevision();
            } else if (tag == CREATED) {
                created = in.readBool();
            } else if (tag == CANCELED) {
                canceled = in.readBool();
            } else if (tag == COMPACTED) {
                compactRevision = in.readInt64();
            } else if (tag == REASON) {
                reason = in.readString();
            } else if (tag == FRAGMENT) {
                fragment = in.readBool();
            } else {
                skip(in, tag);
            }
        }
        Message decoded;
        if (canceled) {
            decoded = new Message.Canceled(compactRevision, reason);
        } else if (changes.isEmpty()) {
            decoded = new Message.Progress(revision);
        } else {
            decoded = new Message.Changed(changes, fragment);
        }
        return new WatchResponseDecoder(created, decoded, bytes.length, Optional.empty());
    }

    private static Change change(CodedInputStream in, byte[] bytes) throws IOException {
        int outside = in.pushLimit(in.readRawVarint32());
        boolean deletion = false;
        @Nullable Change change = null;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            if (tag == TYPE) {
                deletion = in.readEnum() == Event.EventType.DELETE_VALUE;
            } else if (tag == KV) {
                if (change != null) {
                    throw new InvalidProtocolBufferException("event has two keys");
                }
                change = keyValue(in, bytes);
            } else {
                skip(in, tag);
            }
        }
        in.popLimit(outside);
        if (change == null) {
            throw new InvalidProtocolBufferException("event has no key");
        }
        return new Change(deletion, change.revision(), change.lease(), change.keyValue());
    }

    private static Change keyValue(CodedInputStream in, byte[] bytes) throws IOException {
        int length = in.readRawVarint32();
        int start = in.getTotalBytesRead();
        int outside = in.pushLimit(length);
        long revision = 0;
        long lease = 0;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            if (tag == MOD_REVISION) {
                revision = in.readInt64();
            } else if (tag == LEASE) {
                lease = in.readInt64();
            } else {
                skip(in, tag);
            }
        }
        in.popLimit(outside);
        return new Change(false, revision, lease, Arrays.copyOfRange(bytes, start, start + length));
    }

    private static void skip(CodedInputStream in, int tag) throws IOException {
        if (!in.skipField(tag)) {
            throw new InvalidProtocolBufferException("unmatched end-group tag");
        }
    }

    private static final class Decoder
            implements MethodDescriptor.Marshaller<WatchResponseDecoder> {
        @Override
        public InputStream stream(WatchResponseDecoder response) {
            throw new UnsupportedOperationException("watch responses are never encoded");
        }

        @Override
        public WatchResponseDecoder parse(InputStream in) {
            try {
                return decode(RawResponse.read(in));
            } catch (IOException e) {
                throw Status.INTERNAL
                        .withDescription("invalid watch response")
                        .withCause(e)
                        .asRuntimeException();
            }
        }
    }
}
