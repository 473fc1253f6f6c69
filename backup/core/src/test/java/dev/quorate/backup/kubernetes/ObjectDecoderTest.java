package dev.quorate.backup.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;

import dev.quorate.OperatorException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import tools.jackson.databind.node.ObjectNode;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.zip.ZipInputStream;

import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;

class ObjectDecoderTest {
    private static final ObjectDecoder PLAIN = ObjectDecoder.DEFAULT;
    private static final byte[] KEY = bytes("/registry/secrets/shop/db");

    @TempDir Path directory;

    /// The archive has the files from `testdata/HEAD` of k8s.io/api v0.38.0 (Apache-2.0), which set
    /// every field of every kind.
    @Test
    void decodesEveryBuiltInKindAsKubernetesDoes() throws Exception {
        var files = testdata();
        var kinds = files.keySet().stream().filter(name -> name.endsWith(".pb")).toList();
        assertThat(kinds).hasSizeGreaterThan(100);
        for (var name : kinds) {
            var decoded = PLAIN.decode(KEY, Objects.requireNonNull(files.get(name)));
            assertThat(decoded.unknownFields()).as(name).isEmpty();
            assertThat(decoded.json())
                    .as(name)
                    .isEqualTo(
                            ObjectDecoder.JSON.readTree(files.get(name.replace(".pb", ".json"))));
        }
    }

    @Test
    void keepsZerosThatAreValuesAndReportsUnknownFields() throws Exception {
        var zero = UnknownFieldSet.Field.newBuilder().addVarint(0).build();
        // replicas, minReadySeconds and a field from the future
        var spec =
                UnknownFieldSet.newBuilder()
                        .addField(1, zero)
                        .addField(5, zero)
                        .addField(99, zero)
                        .build();

        var decoded =
                PLAIN.decode(KEY, envelope("apps/v1", "Deployment", field(2, spec.toByteString())));

        assertThat(decoded.json().path("spec")).hasToString("{\"replicas\":0}");
        assertThat(decoded.unknownFields()).containsExactly("spec.#99");
    }

    @Test
    void findsTheFieldManagerOfABuiltInKind() throws Exception {
        byte[] pod = Objects.requireNonNull(testdata().get("core.v1.Pod.pb"));

        assertThat(LastFieldManager.of(PLAIN, KEY, pod, Instant.MIN)).isEqualTo("managerValue");
    }

    @Test
    void decodesTheSameMetadataWithoutTheRest() throws Exception {
        var fields = Set.of("labels", "deletionTimestamp", "ownerReferences", "generation");
        for (var file : testdata().entrySet()) {
            ObjectNode whole;
            try {
                whole = PLAIN.decode(KEY, file.getValue()).json();
            } catch (UnreadableValueException _) {
                assertThat(file.getKey()).endsWith(".json");
                continue;
            }
            whole.retain("kind", "metadata").withObjectProperty("metadata").retain(fields);

            assertThat(PLAIN.decodeMetadata(KEY, file.getValue(), fields).json())
                    .as(file.getKey())
                    .isEqualTo(whole);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{'kind':'A','metadata':{'uid':'u'},'spec':is not read",
                "{'data':{'metadata':{'uid':'x'},'a':['}\\'','\\\\']},'metadata':{'uid':'u'},'kind':'A'}",
                "{ 'kind' : 'A' , 'metadata' : { 'name' : '\\'uid\\':' , 'uid' : 'u' , 'a' : 1 } }",
                "{'kind':'A','':0,'metadata':{'\\u0075id':'u','name':'n'},'spec':{}}",
                "{'kind':'B','kind':'A','metadata':{'a':{'uid':'x'},'uid':'u'}}"
            })
    void findsTheMetadataInAnyJson(String json) throws Exception {
        var value = bytes(json.replace('\'', '"'));

        assertThat(PLAIN.decodeMetadata(KEY, value, Set.of("uid")).json())
                .isEqualTo(
                        ObjectDecoder.JSON.readTree(
                                "{\"kind\":\"A\",\"metadata\":{\"uid\":\"u\"}}"));
    }

    @Test
    void truncatedMetadataIsInvalidJson() {
        var json = bytes("{\"kind\":\"A\",\"metadata\":{\"a\":[\"\\\\\"],\"uid\":\"u\"}");
        for (int length = 1; length < json.length; length++) {
            var cut = Arrays.copyOf(json, length);
            assertThatThrownBy(() -> PLAIN.decodeMetadata(KEY, cut, Set.of("uid")))
                    .hasMessage("invalid JSON");
        }
    }

    @Test
    void namesTheLimitThatAnObjectExceeds() throws Exception {
        var definition =
                "{\"kind\": \"x\", \"metadata\": {}, \"apiVersion\":"
                        + " \"apiextensions.k8s.io/v1beta1\", \"spec\": {\"validation\": [%s0],"
                        + " \"versions\": [%s{}]}}";
        var deep = "{\"a\":".repeat(301) + "0" + "}".repeat(301);
        var nesting = "the object exceeds Quorate's limit of 300 levels of nesting";
        var size = "the object exceeds Quorate's limit of 1,000,000 names, values and brackets";

        assertUnreadable(
                PLAIN, bytes(definition.formatted("0,".repeat(3000), "{},".repeat(2000))), size);
        assertUnreadable(PLAIN, bytes("{\"a\":[" + "0,".repeat(1_000_000) + "0]}"), size);
        assertUnreadable(PLAIN, bytes(deep), nesting);
        assertUnreadable(PLAIN, bytes("{\"" + "a".repeat(50_001) + "\":0}"), "limit of 50,000");
        assertUnreadable(PLAIN, bytes("{\"a\":" + "1".repeat(1001) + "}"), "limit of 1,000 digits");

        var finalizers = ByteString.copyFrom(bytes("r\0".repeat(1_000_001)));
        assertUnreadable(PLAIN, envelope("v1", "Pod", field(1, finalizers)), size);
        var data = field(2, field(1, ByteString.copyFromUtf8(deep)));
        assertUnreadable(PLAIN, envelope("apps/v1", "ControllerRevision", data), nesting);
        // Otherwise, an encrypted object would be reported as one that the key does not decrypt.
        assertThat(ObjectDecoder.isPlaintext(bytes(deep))).isTrue();
    }

    @Test
    void namesWhyAValueIsUnreadable() {
        assertUnreadable(
                PLAIN,
                envelope("example.com/v1", "Route", ByteString.EMPTY),
                "no schema for kind Route");
        assertUnreadable(
                PLAIN,
                bytes("k8s:enc:kms:v2:vault:data"),
                "kms key \"vault\", which only the API server");
        assertUnreadable(
                PLAIN, bytes("k8s:enc:aescbc:v1:key1:data"), "pass an --encryption-config");
        assertUnreadable(PLAIN, bytes("\u00d9\u00d9\u00f7"), "CBOR");
        assertUnreadable(PLAIN, bytes("{\"a\": hunter2"), "invalid JSON");
        assertUnreadable(PLAIN, bytes("{}"), "no kind");
        assertUnreadable(PLAIN, new byte[0], "neither");
    }

    @Test
    void corruptProtobufIsDecodedOrUnreadable() throws Exception {
        var intact = Objects.requireNonNull(testdata().get("core.v1.Service.pb"));
        int unreadable = 0;
        for (int at = 0; at < intact.length; at++) {
            var corrupt = intact.clone();
            corrupt[at] ^= (byte) (1 << at % 8);
            try {
                var _ = PLAIN.decode(KEY, corrupt);
            } catch (UnreadableValueException expected) {
                unreadable++;
            }
        }
        assertThat(unreadable).isPositive();
    }

    @Test
    void aesgcmTriesEveryKeyOfTheNameAndAuthenticatesTheEtcdKey() throws Exception {
        var secret = bytes("0123456789abcdef0123456789abcdef");
        var cipher = Cipher.getInstance("AES/GCM/NoPadding");
        cipher.init(
                Cipher.ENCRYPT_MODE,
                new SecretKeySpec(secret, "AES"),
                new GCMParameterSpec(128, bytes("twelve bytes")));
        cipher.updateAAD(KEY);
        var value =
                bytes(
                        "k8s:enc:aesgcm:v1:key1:twelve bytes"
                                + new String(
                                        cipher.doFinal(testdata().get("core.v1.Secret.pb")),
                                        ISO_8859_1));
        var decoder = decoder("aesgcm", new byte[32], secret);

        assertThat(decoder.decode(KEY, value).kind()).isEqualTo("Secret");
        assertThatThrownBy(() -> decoder.decode(bytes("/registry/secrets/shop/other"), value))
                .hasMessageContaining("does not decrypt it");
    }

    /// k3s and RKE2 name a rotated key by its time. One name may also begin with another.
    @ParameterizedTest
    @CsvSource({"aescbckey-2026-05-04T10:15:30Z", "team:key:2"})
    void decryptsWithAKeyWhoseNameHasColons(String name) throws Exception {
        var secret = bytes("0123456789abcdef0123456789abcdef");
        var cipher = Cipher.getInstance("AES/CBC/PKCS5Padding");
        cipher.init(
                Cipher.ENCRYPT_MODE,
                new SecretKeySpec(secret, "AES"),
                new IvParameterSpec(bytes("sixteen of bytes")));
        var ciphertext =
                new String(cipher.doFinal(testdata().get("core.v1.Secret.pb")), ISO_8859_1);
        var value = bytes("k8s:enc:aescbc:v1:" + name + ":sixteen of bytes" + ciphertext);
        var config =
                "resources: [{providers: [{aescbc: {keys: [{name: team, secret: '%1$s'}, {name: '%2$s', secret: '%1$s'}]}}]}]"
                        .formatted(Base64.getEncoder().encodeToString(secret), name);
        var file = Files.writeString(directory.resolve("config"), config);

        var decoded = new ObjectDecoder(EncryptionConfig.read(file), "").decode(KEY, value);

        assertThat(decoded.kind()).isEqualTo("Secret");
    }

    @Test
    void namesTheWholeNameOfAMissingRotatedKey() {
        assertUnreadable(
                PLAIN,
                bytes("k8s:enc:secretbox:v1:secretboxkey-2026-05-04T10:15:30Z:data:more"),
                "key \"secretboxkey-2026-05-04T10:15:30Z\"; pass");
    }

    /// Kubernetes 1.38 has retired this field of a pod's status, and backups of 1.37 have it.
    @Test
    void decodesRetiredFields() throws Exception {
        var claim = field(21, field(1, ByteString.copyFromUtf8("gpu")));

        var decoded = PLAIN.decode(KEY, envelope("v1", "Pod", field(3, claim)));

        assertThat(decoded.unknownFields()).isEmpty();
        assertThat(
                        decoded.json()
                                .at(
                                        "/status/nodeAllocatableResourceClaimStatuses/0/resourceClaimName")
                                .asString())
                .isEqualTo("gpu");
    }

    @ParameterizedTest
    @CsvSource({"aescbc", "aesgcm", "secretbox"})
    void truncatedCiphertextIsUnreadable(String provider) throws Exception {
        var decoder = decoder(provider, new byte[32]);
        var prefix = bytes("k8s:enc:%s:v1:key1:".formatted(provider));
        for (int length = 0; length < 70; length++) {
            assertUnreadable(
                    decoder, Arrays.copyOf(prefix, prefix.length + length), "does not decrypt it");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "'secret: [hunter2'",
        "hunter2",
        "''",
        "'resources: [{providers: [{aescbc: {keys: [{name: a, secret: hunter2!}]}}]}]'"
    })
    void invalidConfigurationIsRefusedWithoutQuotingIt(String text) throws Exception {
        var file = Files.writeString(directory.resolve("config"), text);
        assertThatThrownBy(() -> EncryptionConfig.read(file))
                .isInstanceOf(OperatorException.class)
                .hasNoCause()
                .hasMessageNotContaining("hunter2");
    }

    @Test
    void configurationInUtf16IsParsedUpToTheLineOfItsMistake() throws Exception {
        Path file = directory.resolve("config");
        Files.writeString(file, "resources:\n- secret: *hunter2", StandardCharsets.UTF_16);

        assertThatThrownBy(() -> EncryptionConfig.read(file))
                .hasMessageEndingWith(file + ": line 2: invalid YAML: found undefined alias");
    }

    @Test
    void snapshotAsConfigurationIsRefusedWithTheLimit() throws Exception {
        Path file = directory.resolve("snapshot");
        try (var sparse = new RandomAccessFile(file.toFile(), "rw")) {
            sparse.setLength(1L << 30);
        }

        assertThatThrownBy(() -> EncryptionConfig.read(file))
                .isInstanceOf(OperatorException.class)
                .hasMessageContaining(file + ": it is larger than 4 MiB");
    }

    @ParameterizedTest
    @CsvSource({
        "/registry/pods/shop/web, pods/web in namespace shop",
        "/registry/namespaces/shop, namespaces/shop",
        "/registry/minions/node.example.com, nodes/node.example.com",
        "/registry/services/specs/shop/web, services/web in namespace shop",
        "/registry/services/endpoints/shop/web, endpoints/web in namespace shop",
        "/registry/gateway.networking.k8s.io/gateways/shop/web,"
                + " gateways.gateway.networking.k8s.io/web in namespace shop",
        "/registry/example.com/ranges/all, ranges.example.com/all",
        "/kubernetes.io/secrets/shop/db, secrets/db in namespace shop",
        "/registry/masterleases/192.0.2.1,",
        "/registry/ranges/serviceips,",
        "/registry/services/specs, services/specs",
        "/registry/services/shop/web, services/web in namespace shop",
        "/registry/services/specs/shop/web/more,",
        "/registry/a.b/services/specs/shop/web/more,",
        "/registry/pods/shop/web/more,",
        "/registry/pods//web,",
        "/registry/pods/shop/,",
        "/registry/example.com/widgets,",
        "/registry/example./widgets/gear,",
        "/registry/example.com/a.b/gear,",
        "/registry/,",
        "/registry/health,",
        "compact_rev_key,"
    })
    void parsesKeys(String key, String expected) {
        assertThat(ResourceKey.parse(bytes(key)).map(ResourceKey::text).orElse(null))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "/a, /a/pods/shop/web, pods/web in namespace shop",
        "a/, /a/namespaces/shop, namespaces/shop",
        "/t/a.b, /t/a.b/example.com/widgets/gear, widgets.example.com/gear",
        "/, /namespaces/shop, namespaces/shop",
        "/a, /ab/pods/shop/web,",
        "/a, /registry/pods/shop/web,"
    })
    void parsesOnlyTheKeysOfItsPrefix(String prefix, String key, String expected) {
        var decoder = new ObjectDecoder(EncryptionConfig.NONE, prefix);

        assertThat(decoder.key(bytes(key)).map(ResourceKey::text).orElse(null)).isEqualTo(expected);
    }

    private ObjectDecoder decoder(String provider, byte[]... secrets) throws IOException {
        var text = new StringBuilder("resources:\n");
        for (var secret : secrets) {
            text.append(
                    "- providers: [{%s: {keys: [{name: key1, secret: '%s'}]}}]\n"
                            .formatted(provider, Base64.getEncoder().encodeToString(secret)));
        }
        return new ObjectDecoder(
                EncryptionConfig.read(Files.writeString(directory.resolve("config"), text)), "");
    }

    private static void assertUnreadable(ObjectDecoder decoder, byte[] value, String reason) {
        assertThatThrownBy(() -> decoder.decode(KEY, value))
                .isInstanceOf(UnreadableValueException.class)
                .hasMessageContaining(reason)
                .hasMessageNotContaining("hunter2");
    }

    private static byte[] envelope(String apiVersion, String kind, ByteString object) {
        var type =
                field(1, ByteString.copyFromUtf8(apiVersion))
                        .concat(field(2, ByteString.copyFromUtf8(kind)));
        return ByteString.copyFromUtf8("k8s\0")
                .concat(field(1, type))
                .concat(field(2, object))
                .toByteArray();
    }

    private static ByteString field(int number, ByteString value) {
        return UnknownFieldSet.newBuilder()
                .addField(
                        number,
                        UnknownFieldSet.Field.newBuilder().addLengthDelimited(value).build())
                .build()
                .toByteString();
    }

    private static Map<String, byte[]> testdata() throws IOException {
        var files = new TreeMap<String, byte[]>();
        try (var zip =
                new ZipInputStream(
                        Objects.requireNonNull(
                                ObjectDecoderTest.class.getResourceAsStream(
                                        "k8s-api-testdata.zip")))) {
            for (var entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                files.put(entry.getName(), zip.readAllBytes());
            }
        }
        return files;
    }

    private static byte[] bytes(String text) {
        return text.getBytes(ISO_8859_1);
    }
}
