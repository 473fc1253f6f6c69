package dev.quorate.backup.kubernetes;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;

import dev.quorate.Text;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

import java.io.IOException;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;

/// Converts the protobuf form of any built-in kind to the API server's JSON, using
/// [ProtobufSchema].
final class ProtobufDecoder {
    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;
    private static final DateTimeFormatter SECONDS = timeFormat("");
    private static final DateTimeFormatter MICROSECONDS = timeFormat(".SSSSSS");

    private final List<String> unknownFields = new ArrayList<>();

    private ProtobufDecoder() {}

    /// @param envelope a `runtime.Unknown` message: field 1 is the type, and field 2 is the object
    static DecodedObject decode(byte[] envelope) throws IOException, UnreadableValueException {
        var outer = UnknownFieldSet.parseFrom(envelope);
        var type = UnknownFieldSet.parseFrom(bytes(outer, 1));
        var apiVersion = bytes(type, 1).toStringUtf8();
        var kind = bytes(type, 2).toStringUtf8();
        if (ProtobufSchema.fields(apiVersion + "." + kind).isEmpty()) {
            throw new UnreadableValueException(
                    Text.printable(
                            "this version of Quorate has no schema for kind %s of %s"
                                    .formatted(kind, apiVersion)));
        }
        var decoder = new ProtobufDecoder();
        var json = NODES.objectNode().put("apiVersion", apiVersion).put("kind", kind);
        json.setAll(
                decoder.message(
                        apiVersion + "." + kind, UnknownFieldSet.parseFrom(bytes(outer, 2)), ""));
        return new DecodedObject(json, List.copyOf(decoder.unknownFields));
    }

    /// @param path the position in the object; empty or ending in a period
    private ObjectNode message(String type, UnknownFieldSet message, String path)
            throws IOException {
        var fields = ProtobufSchema.fields(type).orElseThrow();
        var json = NODES.objectNode();
        for (var stored : message.asMap().entrySet()) {
            var field = fields.get(stored.getKey());
            if (field == null) {
                unknownFields.add(path + "#" + stored.getKey());
            } else if (field.name().equals("-")) {
                json.setAll(
                        message(
                                field.type(),
                                UnknownFieldSet.parseFrom(bytes(message, stored.getKey())),
                                path));
            } else {
                var value = field(field.type(), stored.getValue(), path + field.name());
                if (!value.isNull() && !(field.omitEmpty() && isZero(value))) {
                    json.set(field.name(), value);
                }
            }
        }
        return json;
    }

    private JsonNode field(String type, UnknownFieldSet.Field field, String path)
            throws IOException {
        if (type.startsWith("[]")) {
            return NODES.arrayNode().addAll(values(type.substring(2), field, path + "[]"));
        }
        if (!type.startsWith("{}")) {
            return values(type, field, path).getLast();
        }
        var map = NODES.objectNode();
        for (var encoded : field.getLengthDelimitedList()) {
            var entry = UnknownFieldSet.parseFrom(encoded);
            var name = bytes(entry, 1).toStringUtf8();
            // Go omits the value of an entry if it is a nil byte slice.
            map.set(
                    name,
                    entry.hasField(2)
                            ? field(type.substring(2), entry.getField(2), path + "." + name)
                            : NODES.stringNode(""));
        }
        return map;
    }

    private List<JsonNode> values(String type, UnknownFieldSet.Field field, String path)
            throws IOException {
        var values = new ArrayList<JsonNode>();
        switch (type) {
            case "bool" ->
                    field.getVarintList()
                            .forEach(number -> values.add(NODES.booleanNode(number != 0)));
            case "int32", "int64" ->
                    field.getVarintList().forEach(number -> values.add(number(number)));
            default -> {
                for (var encoded : field.getLengthDelimitedList()) {
                    values.add(value(type, encoded, path));
                }
            }
        }
        if (values.isEmpty()) {
            throw new IOException(
                    Text.printable("field %s is not of type %s".formatted(path, type)));
        }
        return values;
    }

    private JsonNode value(String type, ByteString encoded, String path) throws IOException {
        return switch (type) {
            case "string" -> NODES.stringNode(encoded.toStringUtf8());
            case "bytes" ->
                    NODES.stringNode(Base64.getEncoder().encodeToString(encoded.toByteArray()));
            default -> composite(type, UnknownFieldSet.parseFrom(encoded), path);
        };
    }

    /// Decodes a message as JSON. The cases are the types that have their own `MarshalJSON` in
    /// Kubernetes.
    private JsonNode composite(String type, UnknownFieldSet message, String path)
            throws IOException {
        return switch (type) {
            case "Time" -> time(message, SECONDS);
            case "MicroTime" -> time(message, MICROSECONDS);
            case "Quantity" -> NODES.stringNode(bytes(message, 1).toStringUtf8());
            case "IntOrString" ->
                    varint(message, 1) == 0
                            ? number(varint(message, 2))
                            : NODES.stringNode(bytes(message, 3).toStringUtf8());
            case "RawExtension", "FieldsV1" ->
                    bytes(message, 1).isEmpty()
                            ? NODES.nullNode()
                            : ObjectDecoder.JSON.readTree(bytes(message, 1).toByteArray());
            case "StringList" ->
                    message.hasField(1)
                            ? field("[]string", message.getField(1), path)
                            : NODES.arrayNode();
            default -> message(type, message, path + ".");
        };
    }

    private static JsonNode time(UnknownFieldSet message, DateTimeFormatter format)
            throws IOException {
        try {
            return message.hasField(1)
                    ? NODES.stringNode(
                            format.format(
                                    Instant.ofEpochSecond(varint(message, 1), varint(message, 2))))
                    : NODES.nullNode();
        } catch (DateTimeException | ArithmeticException invalid) {
            throw new IOException("a time is out of range", invalid);
        }
    }

    /// Returns the node that a JSON parser would create for the number, so that equal trees compare
    /// as equal.
    private static JsonNode number(long value) {
        return value == (int) value ? NODES.numberNode((int) value) : NODES.numberNode(value);
    }

    private static boolean isZero(JsonNode value) {
        return value.isContainer()
                ? value.isEmpty()
                : value.equals(NODES.stringNode(""))
                        || value.equals(number(0))
                        || value.equals(NODES.booleanNode(false));
    }

    private static ByteString bytes(UnknownFieldSet message, int number) {
        var values = message.getField(number).getLengthDelimitedList();
        return values.isEmpty() ? ByteString.EMPTY : values.getLast();
    }

    private static long varint(UnknownFieldSet message, int number) {
        var values = message.getField(number).getVarintList();
        return values.isEmpty() ? 0 : values.getLast();
    }

    private static DateTimeFormatter timeFormat(String fraction) {
        return DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss" + fraction + "'Z'", Locale.ROOT)
                .withZone(ZoneOffset.UTC);
    }
}
