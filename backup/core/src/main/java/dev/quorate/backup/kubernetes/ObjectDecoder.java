package dev.quorate.backup.kubernetes;

import tools.jackson.core.JacksonException;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.cfg.JsonNodeFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Decodes a stored value: protobuf for built-in kinds or JSON for custom resources, either of
/// which may be encrypted at rest.
///
/// @param prefix the `--etcd-prefix` of kube-apiserver, or empty for the usual prefixes
public record ObjectDecoder(EncryptionConfig encryption, String prefix) {
    public static final ObjectDecoder DEFAULT = new ObjectDecoder(EncryptionConfig.NONE, "");

    /// Keeps every digit of the numbers in a custom resource.
    static final JsonMapper JSON =
            JsonMapper.builder(
                            JsonFactory.builder().streamReadConstraints(ObjectLimits.JSON).build())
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
        return read(
                key,
                value,
                plain -> new ProtobufDecoder(plain).decode(PROTOBUF.length),
                plain -> {
                    ObjectNode json = parseJson(plain);
                    DefinitionConverter.toV1(json);
                    return new DecodedObject(json, List.of());
                });
    }

    /// Decodes only the `kind`, and some fields of the `metadata`. This is many times faster than
    /// [#decode], because it skips the rest of the value. It does not notice a fault there.
    ///
    /// @param fields such as `labels`; an entry of `managedFields` may lack the list of what it
    ///   owns
    public DecodedObject decodeMetadata(byte[] key, byte[] value, Set<String> fields)
            throws UnreadableValueException {
        return read(
                key,
                value,
                plain -> new ProtobufDecoder(plain).decodeMetadata(PROTOBUF.length, fields),
                plain -> {
                    ObjectNode json = parseJson(JsonMetadata.excerpt(plain, fields).orElse(plain));
                    json.retain("kind", "metadata").withObjectProperty("metadata").retain(fields);
                    return new DecodedObject(json, List.of());
                });
    }

    private interface Parser {
        DecodedObject parse(byte[] plain) throws IOException, UnreadableValueException;
    }

    private DecodedObject read(byte[] key, byte[] value, Parser protobuf, Parser json)
            throws UnreadableValueException {
        return ObjectGuard.call(() -> {
            byte[] plain = encryption.decrypt(key, value);
            return parse(plain, startsWith(plain, PROTOBUF) ? protobuf : json);
        });
    }

    private static DecodedObject parse(byte[] plain, Parser parser)
            throws UnreadableValueException {
        if (!isEncodedObject(plain)) {
            throw new UnreadableValueException("the value is neither Kubernetes protobuf nor JSON");
        }
        if (startsWith(plain, CBOR)) {
            throw new UnreadableValueException("the value is in CBOR, which Quorate cannot decode");
        }
        try {
            return parser.parse(plain);
        } catch (IOException malformed) {
            throw new UnreadableValueException("invalid protobuf: " + malformed.getMessage());
        } catch (StreamConstraintsException exceeded) {
            throw ObjectLimits.of(exceeded);
        } catch (JacksonException malformed) {
            // The parser's message quotes the input, which may be secret.
            throw new UnreadableValueException("invalid JSON");
        }
    }

    private static ObjectNode parseJson(byte[] plain) throws UnreadableValueException {
        if (!(JSON.readTree(plain) instanceof ObjectNode json)
                || !json.path("kind").isString()
                || !json.path("metadata").isObject()) {
            throw new UnreadableValueException("the JSON value has no kind or no metadata");
        }
        return json;
    }

    /// Tells a decrypted object from the random bytes that a wrong key yields. One in 256 of those
    /// starts like JSON, so JSON must also parse.
    static boolean isPlaintext(byte[] plain) {
        if (plain.length == 0 || plain[0] != '{') {
            return isEncodedObject(plain);
        }
        try (var parser = JSON.createParser(plain)) {
            parser.nextToken();
            return parser.skipChildren().nextToken() == null;
        } catch (StreamConstraintsException _) {
            // Random bytes do not get that far.
            return true;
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
