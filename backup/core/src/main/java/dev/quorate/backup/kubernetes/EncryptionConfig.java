package dev.quorate.backup.kubernetes;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.kubernetes.UnreadableValueException.Kind;
import dev.quorate.backup.repository.ControlPlaneFiles.Version;
import dev.quorate.io.InvalidYamlException;
import dev.quorate.io.UserText;
import dev.quorate.io.YamlInput;

import org.bouncycastle.crypto.engines.XSalsa20Engine;
import org.bouncycastle.crypto.macs.Poly1305;
import org.bouncycastle.crypto.params.KeyParameter;
import org.bouncycastle.crypto.params.ParametersWithIV;

import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;

import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/// The keys of an API server's `EncryptionConfiguration`, which decrypt values that Kubernetes
/// encrypted at rest (`k8s.io/apiserver/pkg/storage/value/encrypt`).
public final class EncryptionConfig {
    private static final String PASS_FILE = "pass an --encryption-config that has this key";

    /// The configuration without keys.
    public static final EncryptionConfig NONE = new EncryptionConfig(List.of(), PASS_FILE);

    private static final List<String> PROVIDERS = List.of("aescbc", "aesgcm", "secretbox");

    private final List<Key> keys;

    /// What to do about a value that none of the keys decrypts.
    private final String remedy;

    private record Key(String provider, String name, SecretKeySpec secret) {
        /// The API server selects a key by this prefix, so the name may contain colons.
        byte[] prefix() {
            return ("k8s:enc:" + provider + ":v1:" + name + ":").getBytes(StandardCharsets.UTF_8);
        }
    }

    private EncryptionConfig(List<Key> keys, String remedy) {
        this.keys = keys;
        this.remedy = remedy;
    }

    /// Reads the file that the API server's `--encryption-provider-config` names.
    public static EncryptionConfig read(Path file) throws IOException {
        try {
            return new EncryptionConfig(parse(UserText.read(file)), PASS_FILE);
        } catch (NoSuchFileException missing) {
            throw invalid(file, "no such file");
        } catch (UserText.UnreadableException unreadable) {
            throw invalid(file, "it " + unreadable.reason());
        } catch (DocumentException malformed) {
            throw invalid(file, String.valueOf(malformed.getMessage()));
        }
    }

    /// Adds the keys of all saved control plane files that the identities open. A key name may then
    /// stand for several secrets.
    public EncryptionConfig withSaved(List<Version> versions, AgeIdentities identities)
            throws IOException {
        var all = new LinkedHashSet<>(keys);
        var advice =
                versions.isEmpty()
                        ? remedy
                        : "the saved control plane files lack this key, so pass an"
                                + " --encryption-config that has it";
        for (var version : versions.reversed()) {
            if (!version.opensWith(identities)) {
                advice =
                        "add --recovery-kit FILE, --identity FILE with the escrow's identity, or "
                                + PASS_FILE;
                continue;
            }
            for (var text : version.open(identities).encryptionConfigs()) {
                try {
                    all.addAll(parse(text));
                } catch (DocumentException _) {
                    // The API server also rejects this file, so its keys have encrypted nothing.
                }
            }
        }
        return new EncryptionConfig(List.copyOf(all), advice);
    }

    private static List<Key> parse(String text) throws DocumentException {
        JsonNode root;
        try {
            root = ObjectDecoder.JSON.valueToTree(YamlInput.onlyDocument(text));
        } catch (InvalidYamlException malformed) {
            throw new DocumentException(String.valueOf(malformed.getMessage()));
        } catch (JacksonException _) {
            // The message may quote the input, which contains keys.
            throw new DocumentException("it has a key or value that JSON cannot represent");
        }
        if (!root.path("resources").isArray()) {
            throw new DocumentException("it is not an EncryptionConfiguration");
        }
        var keys = new ArrayList<Key>();
        for (var provider : PROVIDERS) {
            for (var settings : root.findValues(provider)) {
                for (var key : settings.path("keys")) {
                    var name = key.path("name").asString("");
                    try {
                        var secret =
                                Base64.getDecoder().decode(key.path("secret").asString("").strip());
                        keys.add(new Key(provider, name, new SecretKeySpec(secret, "AES")));
                    } catch (IllegalArgumentException malformed) {
                        throw new DocumentException(
                                "the secret of %s key \"%s\" is empty or not base64"
                                        .formatted(provider, name));
                    }
                }
            }
        }
        return keys;
    }

    private static OperatorException invalid(Path file, String reason) {
        return ErrorCode.CREDENTIALS_INVALID.error(
                "cannot use --encryption-config %s: %s".formatted(file, reason),
                Remedy.check(
                        "pass the file that --encryption-provider-config of kube-apiserver names"));
    }

    public static boolean isEncrypted(byte[] value) {
        return KubernetesEncryptionKey.of(value).isPresent();
    }

    /// Returns the plaintext, or the value itself if it is not encrypted.
    byte[] decrypt(byte[] etcdKey, byte[] value) throws UnreadableValueException {
        Optional<KubernetesEncryptionKey> used = KubernetesEncryptionKey.of(value);
        if (used.isEmpty()) {
            return value;
        }
        String provider = used.get().provider();
        if (!PROVIDERS.contains(provider)) {
            throw new UnreadableValueException(
                    Kind.KMS,
                    encryptedWith(provider, used.get().key())
                            + ", which only the API server can use");
        }

        // A name may be used for several resources, or again after a rotation.
        String problem = encryptedWith(provider, used.get().key());
        for (Key key : keys) {
            byte[] prefix = key.prefix();
            if (!Arrays.equals(prefix, Arrays.copyOf(value, prefix.length))) {
                continue;
            }
            Optional<byte[]> plain =
                    tryKey(key, etcdKey, Arrays.copyOfRange(value, prefix.length, value.length));
            if (plain.isPresent()) {
                return plain.get();
            }
            problem =
                    encryptedWith(provider, key.name())
                            + ", but the key of that name does not decrypt it";
        }
        throw new UnreadableValueException(Kind.KEY, problem + "; " + remedy);
    }

    private static String encryptedWith(String provider, String name) {
        return Text.printable("encrypted with " + provider + " key \"" + name + "\"");
    }

    private static Optional<byte[]> tryKey(Key key, byte[] etcdKey, byte[] data) {
        try {
            // aescbc is not authenticated, so a wrong key can yield valid padding.
            return Optional.of(open(key, etcdKey, data)).filter(ObjectDecoder::isPlaintext);
        } catch (GeneralSecurityException | IllegalArgumentException wrongKeyOrLength) {
            return Optional.empty();
        }
    }

    private static byte[] open(Key key, byte[] etcdKey, byte[] data)
            throws GeneralSecurityException {
        if (key.provider().equals("secretbox")) {
            return openSecretbox(key.secret().getEncoded(), data);
        }
        var gcm = key.provider().equals("aesgcm");
        int nonce = gcm ? 12 : 16;
        if (data.length < nonce + 16) {
            throw new AEADBadTagException();
        }
        var cipher = Cipher.getInstance(gcm ? "AES/GCM/NoPadding" : "AES/CBC/PKCS5Padding");
        if (gcm) {
            cipher.init(
                    Cipher.DECRYPT_MODE, key.secret(), new GCMParameterSpec(128, data, 0, nonce));
            cipher.updateAAD(etcdKey);
        } else {
            cipher.init(Cipher.DECRYPT_MODE, key.secret(), new IvParameterSpec(data, 0, nonce));
        }
        return cipher.doFinal(data, nonce, data.length - nonce);
    }

    /// Opens NaCl's secretbox: a 24-byte nonce, a 16-byte tag and the ciphertext. The first 32
    /// bytes of the key stream are the key of the tag.
    private static byte[] openSecretbox(byte[] secret, byte[] data) throws AEADBadTagException {
        var ciphertext = Arrays.copyOfRange(data, 40, data.length);
        var stream = new XSalsa20Engine();
        stream.init(false, new ParametersWithIV(new KeyParameter(secret), data, 0, 24));
        var tagKey = new byte[32];
        stream.processBytes(tagKey, 0, tagKey.length, tagKey, 0);
        var mac = new Poly1305();
        mac.init(new KeyParameter(tagKey));
        mac.update(ciphertext, 0, ciphertext.length);
        var tag = new byte[16];
        mac.doFinal(tag, 0);
        if (!MessageDigest.isEqual(tag, Arrays.copyOfRange(data, 24, 40))) {
            throw new AEADBadTagException();
        }
        var plain = new byte[ciphertext.length];
        stream.processBytes(ciphertext, 0, ciphertext.length, plain, 0);
        return plain;
    }
}
