package dev.quorate.backup.format;

import dev.quorate.Text;

import org.jspecify.annotations.Nullable;

import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.json.JsonMapper;

import java.util.List;
import java.util.Map;

/// Reads and writes the canonical JSON form that is signed: UTF-8, sorted and unique keys, no white
/// space, and integers of at most 64 bits. `jq -cjS .` produces the same form.
final class CanonicalJson {
    /// Far above any document that Quorate writes: a manifest is about 2 KiB, `cluster.json` about
    /// 10 KiB.
    static final int BYTES_MAX = 1 << 20;

    /// Without this limit, a document of empty objects would take 20 times its size in memory.
    private static final int TOKENS_MAX = 2000;

    private static final JsonMapper MAPPER =
            JsonMapper.builder(
                            JsonFactory.builder()
                                    .streamReadConstraints(
                                            StreamReadConstraints.builder()
                                                    .maxTokenCount(TOKENS_MAX)
                                                    .build())
                                    .build())
                    .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
                    .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                    .enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS)
                    .build();

    private CanonicalJson() {}

    static byte[] bytes(Map<String, ?> fields) {
        return MAPPER.writeValueAsBytes(fields);
    }

    static Map<String, Object> read(byte[] bytes) throws DocumentException {
        if (bytes.length > BYTES_MAX) {
            throw new DocumentException(
                    "document is larger than %s".formatted(Text.size(BYTES_MAX)));
        }
        try {
            Map<String, Object> fields =
                    MAPPER.readValue(bytes, new TypeReference<Map<String, Object>>() {});
            if (fields == null) {
                throw new DocumentException("not a JSON object");
            }
            check(fields);
            return fields;
        } catch (JacksonException malformed) {
            throw new DocumentException(
                    "not a JSON object: the content is malformed or truncated", malformed);
        }
    }

    private static void check(@Nullable Object value) throws DocumentException {
        switch (value) {
            case null -> {}
            case String _, Integer _, Long _, Boolean _ -> {}
            case List<?> list -> {
                for (Object element : list) {
                    check(element);
                }
            }
            case Map<?, ?> map -> {
                for (Object element : map.values()) {
                    check(element);
                }
            }
            default ->
                    throw new DocumentException(
                            "number %s is not a 64-bit integer".formatted(value));
        }
    }
}
