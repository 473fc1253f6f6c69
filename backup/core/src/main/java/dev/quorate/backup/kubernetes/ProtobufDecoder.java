package dev.quorate.backup.kubernetes;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;

import dev.quorate.Text;
import dev.quorate.backup.kubernetes.ProtobufSchema.Field;
import dev.quorate.backup.kubernetes.ProtobufSchema.Message;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/// Converts the protobuf form of any built-in kind to the API server's JSON, using
/// [ProtobufSchema]. It reads the value in place, and skips the fields that are not wanted.
final class ProtobufDecoder {
    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;
    private static final DateTimeFormatter SECONDS = timeFormat("");
    private static final DateTimeFormatter MICROSECONDS = timeFormat(".SSSSSS");
    private static final Span NOTHING = new Span(0, 0);

    private final byte[] value;
    private final Set<String> unknownFields = new LinkedHashSet<>();

    /// The fields and map keys that lead to the current position. Only reports need it as text.
    private final List<String> path = new ArrayList<>();

    private long tokens;

    /// The `fieldsV1` of `managedFields` are often half of an object.
    private boolean skipsOwnedFields;

    /// A message or a string within the value.
    private record Span(int offset, int length) {}

    private record Envelope(String apiVersion, String kind, Message type, Span object) {}

    ProtobufDecoder(byte[] value) {
        this.value = value;
    }

    /// @param start where the envelope begins
    DecodedObject decode(int start) throws IOException, UnreadableValueException {
        Envelope envelope = envelope(start);
        var json = NODES.objectNode();
        json.put("apiVersion", envelope.apiVersion()).put("kind", envelope.kind());
        readInto(json, envelope.type(), envelope.object());
        return new DecodedObject(json, List.copyOf(unknownFields));
    }

    /// Decodes the kind and these fields of the metadata, which is field 1 of every kind.
    DecodedObject decodeMetadata(int start, Set<String> fields)
            throws IOException, UnreadableValueException {
        skipsOwnedFields = true;
        Envelope envelope = envelope(start);
        var json = NODES.objectNode().put("kind", envelope.kind());
        ObjectNode metadata = json.putObject("metadata");
        Field first = envelope.type().field(1);
        if (first == null || !first.name().equals("metadata")) {
            return new DecodedObject(json, List.of());
        }
        path.add(first.name());
        Span span = bytes(envelope.object(), 1);
        CodedInputStream in = open(span);
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            Field field = first.message().field(WireFormat.getTagFieldNumber(tag));
            if (field != null && fields.contains(field.name())) {
                readField(metadata, field, tag, in, span);
            } else {
                skip(in, tag);
            }
        }
        return new DecodedObject(json, List.copyOf(unknownFields));
    }

    /// Reads a `runtime.Unknown` message: field 1 is the type, and field 2 is the object.
    private Envelope envelope(int start) throws IOException, UnreadableValueException {
        var outer = new Span(start, value.length - start);
        Span type = bytes(outer, 1);
        String apiVersion = text(bytes(type, 1));
        String kind = text(bytes(type, 2));
        Message message = ProtobufSchema.message(apiVersion + "." + kind);
        if (message == null) {
            throw new UnreadableValueException(
                    Text.printable(
                            "this version of Quorate has no schema for kind %s of %s"
                                    .formatted(kind, apiVersion)));
        }
        return new Envelope(apiVersion, kind, message, bytes(outer, 2));
    }

    private ObjectNode readInto(ObjectNode json, Message type, Span message)
            throws IOException, UnreadableValueException {
        if (path.size() > ObjectLimits.DEPTH_MAX) {
            throw ObjectLimits.tooDeep();
        }
        CodedInputStream in = open(message);
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            int number = WireFormat.getTagFieldNumber(tag);
            Field field = type.field(number);
            if (field == null) {
                count(1);
                unknownFields.add(pathTo("#" + number));
                skip(in, tag);
            } else if (skipsOwnedFields && field.type().equals("FieldsV1")) {
                skip(in, tag);
            } else if (field.inlined()) {
                requireWireType(field, tag);
                readInto(json, field.message(), next(in, message));
            } else {
                readField(json, field, tag, in, message);
            }
        }
        return json;
    }

    /// Adds one occurrence of a field to its parent: a value, an item of a list or a map's entry.
    private void readField(ObjectNode json, Field field, int tag, CodedInputStream in, Span message)
            throws IOException, UnreadableValueException {
        requireWireType(field, tag);
        path.add(field.step());
        switch (field.shape()) {
            case LIST -> json.withArrayProperty(field.name()).add(read(field, in, message));
            case MAP -> readEntry(json.withObjectProperty(field.name()), field, next(in, message));
            case SINGLE -> {
                JsonNode node = read(field, in, message);
                if (node.isNull() || (field.omitEmpty() && isZero(node))) {
                    json.remove(field.name());
                } else {
                    json.set(field.name(), node);
                }
            }
        }
        path.removeLast();
    }

    private void readEntry(ObjectNode map, Field field, Span entry)
            throws IOException, UnreadableValueException {
        String name = text(bytes(entry, 1));
        Span encoded = bytes(entry, 2);
        count(2);
        path.add(name);
        // Go omits the value of an entry if it is a nil byte slice.
        map.set(name, encoded.equals(NOTHING) ? NODES.stringNode("") : decoded(field, encoded));
        path.removeLast();
    }

    private JsonNode read(Field field, CodedInputStream in, Span message)
            throws IOException, UnreadableValueException {
        count(1);
        return switch (field.type()) {
            case "bool" -> NODES.booleanNode(in.readBool());
            case "int32", "int64" -> number(in.readInt64());
            default -> decoded(field, next(in, message));
        };
    }

    /// Decodes a string or a message. The named messages have their own `MarshalJSON` in
    /// Kubernetes.
    private JsonNode decoded(Field field, Span encoded)
            throws IOException, UnreadableValueException {
        return switch (field.type()) {
            case "string" -> NODES.stringNode(text(encoded));
            case "bytes" -> NODES.stringNode(base64(encoded));
            case "Time" -> time(encoded, SECONDS);
            case "MicroTime" -> time(encoded, MICROSECONDS);
            case "Quantity" -> NODES.stringNode(text(bytes(encoded, 1)));
            case "IntOrString" ->
                    varint(encoded, 1) == 0
                            ? number(varint(encoded, 2))
                            : NODES.stringNode(text(bytes(encoded, 3)));
            case "RawExtension", "FieldsV1" -> embeddedJson(bytes(encoded, 1));
            case "StringList" -> strings(encoded);
            default -> readInto(NODES.objectNode(), field.message(), encoded);
        };
    }

    private JsonNode embeddedJson(Span json) throws UnreadableValueException {
        if (json.length() == 0) {
            return NODES.nullNode();
        }
        try (var parser = ObjectDecoder.JSON.createParser(value, json.offset(), json.length())) {
            JsonNode tree = ObjectDecoder.JSON.readTree(parser);
            count(parser.currentTokenCount());
            return tree == null ? NODES.nullNode() : tree;
        }
    }

    private JsonNode strings(Span list) throws IOException, UnreadableValueException {
        var strings = NODES.arrayNode();
        CodedInputStream in = open(list);
        while (seek(in, 1, WireFormat.WIRETYPE_LENGTH_DELIMITED)) {
            count(1);
            strings.add(text(next(in, list)));
        }
        return strings;
    }

    private JsonNode time(Span time, DateTimeFormatter format) throws IOException {
        if (time.length() == 0) {
            return NODES.nullNode();
        }
        try {
            return NODES.stringNode(
                    format.format(Instant.ofEpochSecond(varint(time, 1), varint(time, 2))));
        } catch (DateTimeException | ArithmeticException invalid) {
            throw new IOException("a time is out of range", invalid);
        }
    }

    private void requireWireType(Field field, int tag) throws IOException {
        if (WireFormat.getTagWireType(tag) != field.wireType()) {
            throw new IOException(
                    Text.printable(
                            "field %s is not of type %s"
                                    .formatted(pathTo(field.step()), field.type())));
        }
    }

    private String pathTo(String last) {
        return path.isEmpty() ? last : String.join(".", path) + "." + last;
    }

    private void count(long more) throws UnreadableValueException {
        tokens += more;
        if (tokens > ObjectLimits.TOKENS_MAX) {
            throw ObjectLimits.tooLarge();
        }
    }

    /// Returns the node that a JSON parser would create for the number, so that equal trees compare
    /// as equal.
    private static JsonNode number(long value) {
        return value == (int) value ? NODES.numberNode((int) value) : NODES.numberNode(value);
    }

    private static boolean isZero(JsonNode value) {
        return switch (value.getNodeType()) {
            case STRING -> value.stringValue().isEmpty();
            case NUMBER -> value.isInt() && value.intValue() == 0;
            case BOOLEAN -> !value.booleanValue();
            default -> value.isEmpty();
        };
    }

    /// Returns the last value of a field, as protobuf specifies, or [#NOTHING].
    private Span bytes(Span message, int number) throws IOException {
        Span last = NOTHING;
        CodedInputStream in = open(message);
        while (seek(in, number, WireFormat.WIRETYPE_LENGTH_DELIMITED)) {
            last = next(in, message);
        }
        return last;
    }

    private long varint(Span message, int number) throws IOException {
        long last = 0;
        CodedInputStream in = open(message);
        while (seek(in, number, WireFormat.WIRETYPE_VARINT)) {
            last = in.readInt64();
        }
        return last;
    }

    /// Moves to the value of the next occurrence of a field. Returns false if there is none.
    private static boolean seek(CodedInputStream in, int number, int wireType) throws IOException {
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            if (tag == ((number << 3) | wireType)) {
                return true;
            }
            skip(in, tag);
        }
        return false;
    }

    private static void skip(CodedInputStream in, int tag) throws IOException {
        if (!in.skipField(tag)) {
            throw new IOException("a group ends that has not begun");
        }
    }

    /// Passes the length-delimited value at which the stream of a message stands.
    private static Span next(CodedInputStream in, Span message) throws IOException {
        int length = in.readRawVarint32();
        var span = new Span(message.offset() + in.getTotalBytesRead(), length);
        in.skipRawBytes(length);
        return span;
    }

    private CodedInputStream open(Span message) {
        return CodedInputStream.newInstance(value, message.offset(), message.length());
    }

    private String text(Span span) {
        return new String(value, span.offset(), span.length(), StandardCharsets.UTF_8);
    }

    private String base64(Span span) {
        return Base64.getEncoder()
                .encodeToString(
                        Arrays.copyOfRange(value, span.offset(), span.offset() + span.length()));
    }

    private static DateTimeFormatter timeFormat(String fraction) {
        return DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss" + fraction + "'Z'", Locale.ROOT)
                .withZone(ZoneOffset.UTC);
    }
}
