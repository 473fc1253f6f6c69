package dev.quorate.tests.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;

import dev.quorate.backup.kubernetes.ObjectDecoder;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// Encodes the JSON of a built-in kind as kube-apiserver stores it, with Quorate's copy of the
/// schema.
final class KubernetesProtobuf {
    private static final JsonMapper JSON = new JsonMapper();

    private record Field(int number, String name, String type) {}

    private interface Content {
        void writeTo(CodedOutputStream out) throws IOException;
    }

    private final Map<String, List<Field>> messages = new HashMap<>();

    KubernetesProtobuf() throws IOException {
        try (var in =
                Objects.requireNonNull(ObjectDecoder.class.getResourceAsStream("schema.txt"))) {
            var fields = new ArrayList<Field>();
            for (String line : new String(in.readAllBytes(), UTF_8).lines().toList()) {
                if (line.startsWith(" ")) {
                    String[] words = line.split(" ", -1);
                    fields.add(new Field(Integer.parseInt(words[1]), words[2], words[3]));
                } else {
                    fields = new ArrayList<>();
                    messages.put(line, fields);
                }
            }
        }
    }

    byte[] encode(String json) throws IOException {
        JsonNode object = JSON.readTree(json);
        String apiVersion = object.path("apiVersion").asString();
        String kind = object.path("kind").asString();
        return bytes(out -> {
            out.writeRawBytes(ByteString.copyFromUtf8("k8s\0"));
            out.writeByteArray(
                    1,
                    bytes(type -> {
                        type.writeString(1, apiVersion);
                        type.writeString(2, kind);
                    }));
            write(out, 2, apiVersion + "." + kind, object);
        });
    }

    private void write(CodedOutputStream out, int number, String type, JsonNode value)
            throws IOException {
        if (type.startsWith("[]")) {
            for (JsonNode element : value) {
                write(out, number, type.substring(2), element);
            }
        } else if (type.startsWith("{}")) {
            for (var member : value.properties()) {
                out.writeByteArray(
                        number,
                        bytes(entry -> {
                            entry.writeString(1, member.getKey());
                            write(entry, 2, type.substring(2), member.getValue());
                        }));
            }
        } else {
            switch (type) {
                case "bool" -> out.writeBool(number, value.asBoolean());
                case "int32", "int64" -> out.writeInt64(number, value.asLong());
                case "string" -> out.writeString(number, value.asString());
                case "bytes" ->
                        out.writeByteArray(number, Base64.getDecoder().decode(value.asString()));
                default ->
                        out.writeByteArray(
                                number, bytes(inner -> writeMessage(inner, type, value)));
            }
        }
    }

    private void writeMessage(CodedOutputStream out, String type, JsonNode value)
            throws IOException {
        switch (type) {
            case "Time", "MicroTime" -> {
                Instant time = Instant.parse(value.asString());
                out.writeInt64(1, time.getEpochSecond());
                out.writeInt32(2, time.getNano());
            }
            case "Quantity" -> out.writeString(1, value.asString());
            case "IntOrString" -> out.writeInt32(2, value.asInt());
            case "FieldsV1" -> out.writeByteArray(1, JSON.writeValueAsBytes(value));
            default -> {
                for (Field field : Objects.requireNonNull(messages.get(type), type)) {
                    if (field.name().equals("-")) {
                        write(out, field.number(), field.type(), value);
                    } else if (value.has(field.name())) {
                        write(out, field.number(), field.type(), value.path(field.name()));
                    }
                }
            }
        }
    }

    private static byte[] bytes(Content content) throws IOException {
        var bytes = new ByteArrayOutputStream();
        var out = CodedOutputStream.newInstance(bytes, 64);
        content.writeTo(out);
        out.flush();
        return bytes.toByteArray();
    }
}
