package dev.quorate.backup.kubernetes;

import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.cfg.JsonNodeFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/// Decodes a stored value: protobuf for built-in kinds or JSON for custom resources, either of
/// which may be encrypted at rest.
///
/// @param prefix the `--etcd-prefix` of kube-apiserver, or empty for the usual prefixes
public record ObjectDecoder(EncryptionConfig encryption, String prefix) {
    public static final ObjectDecoder DEFAULT = new ObjectDecoder(EncryptionConfig.NONE, "");

    /// Jackson writes at most 500 levels, and a report adds its own around an object.
    private static final int DEPTH_MAX = 300;

    /// Keeps every digit of the numbers in a custom resource.
    static final JsonMapper JSON =
            JsonMapper.builder(
                            JsonFactory.builder()
                                    .streamReadConstraints(
                                            StreamReadConstraints.builder()
                                                    .maxNestingDepth(DEPTH_MAX)
                                                    .build())
                                    .build())
                    .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
                    .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
                    .build();

    private static final byte[] PROTOBUF = {'k', '8', 's', 0};
    private static final byte[] CBOR = {(byte) 0xd9, (byte) 0xd9, (byte) 0xf7};

    /// Returns empty unless the etcd key belongs to an object of this API server.
    public Optional<ResourceKey> key(byte[] key) {
        return ResourceKey.parse(key, prefix);
    }

    /// @param key the etcd key, which `aesgcm` authenticates with the value
    public DecodedObject decode(byte[] key, byte[] value) throws UnreadableValueException {
        return ObjectGuard.call(() -> parse(encryption.decrypt(key, value)));
    }

    private static DecodedObject parse(byte[] plain) throws UnreadableValueException {
        if (!isEncodedObject(plain)) {
            throw new UnreadableValueException("the value is neither Kubernetes protobuf nor JSON");
        }
        if (startsWith(plain, CBOR)) {
            throw new UnreadableValueException("the value is in CBOR, which Quorate cannot decode");
        }
        try {
            return startsWith(plain, PROTOBUF)
                    ? ProtobufDecoder.decode(
                            Arrays.copyOfRange(plain, PROTOBUF.length, plain.length))
                    : fromJson(plain);
        } catch (IOException malformed) {
            throw new UnreadableValueException("invalid protobuf: " + malformed.getMessage());
        } catch (JacksonException malformed) {
            // The parser's message quotes the input, which may be secret.
            throw new UnreadableValueException("invalid JSON");
        }
    }

    private static DecodedObject fromJson(byte[] plain) throws UnreadableValueException {
        if (!(JSON.readTree(plain) instanceof ObjectNode json)
                || !json.path("kind").isString()
                || !json.path("metadata").isObject()) {
            throw new UnreadableValueException("the JSON value has no kind or no metadata");
        }
        DefinitionConverter.toV1(json);
        return new DecodedObject(json, List.of());
    }

    /// Tells a decrypted object from the random bytes that a wrong key yields. One in 256 of those
    /// starts like JSON, so JSON must also parse.
    static boolean isPlaintext(byte[] plain) {
        try {
            return isEncodedObject(plain) && (plain[0] != '{' || JSON.readTree(plain).isObject());
        } catch (RuntimeException malformed) {
            return false;
        }
    }

    private static boolean isEncodedObject(byte[] plain) {
        return startsWith(plain, PROTOBUF)
                || startsWith(plain, CBOR)
                || startsWith(plain, new byte[] {'{'});
    }

    private static boolean startsWith(byte[] value, byte[] prefix) {
        return value.length >= prefix.length
                && Arrays.equals(value, 0, prefix.length, prefix, 0, prefix.length);
    }
}
