package dev.quorate.app.kit;

import dev.quorate.ErrorCode;
import dev.quorate.ErrorText;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.io.UserText;
import dev.quorate.manager.spec.value.StoreAddress;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The content of a recovery kit. The file is an age identity file whose comments say where the
/// backups are and which key signs them. `docs/reference/formats.md` has the layout.
public final class RecoveryKit {
    static final Remedy COPY_THE_KIT =
            Remedy.check("copy the kit to this machine, and pass its path");

    static final String FORMAT = "1";

    /// The secret keys of a kit, each a line such as `AGE-SECRET-KEY-1…`.
    ///
    /// @param others identities that the operator has appended, which a rewrite must keep
    record Keys(String backup, String escrow, List<String> others) {
        static Keys generate() {
            return new Keys(AgeIdentities.generate(), AgeIdentities.generate(), List.of());
        }

        String backupRecipient() {
            return recipient(backup);
        }

        String escrowRecipient() {
            return recipient(escrow);
        }

        static String recipient(String identity) {
            return AgeIdentities.of(List.of(identity)).recipients().texts().getFirst();
        }

        List<String> all() {
            var all = new ArrayList<>(List.of(backup, escrow));
            all.addAll(others);
            return all;
        }

        @Override
        public String toString() {
            return "the identities of %s and %s".formatted(backupRecipient(), escrowRecipient());
        }
    }

    private final String cluster;
    private final String fingerprint;
    private final StoreAddress store;
    private final String storeCa;
    private final Keys keys;

    /// @param fingerprint empty until the cluster has a signing key
    /// @param storeCa empty if the store has no CA file
    RecoveryKit(String cluster, String fingerprint, StoreAddress store, String storeCa, Keys keys) {
        this.cluster = cluster;
        this.fingerprint = fingerprint;
        this.store = store;
        this.storeCa = storeCa;
        this.keys = keys;
    }

    /// Reads a kit.
    ///
    /// @throws OperatorException (bad input) if the file is not a complete kit. The message never
    ///   has a secret.
    public static RecoveryKit read(Path file) throws IOException {
        RecoveryKit kit;
        try {
            kit = load(file).orElseThrow(() -> notAKit(file)).kit();
        } catch (UserText.UnreadableException notText) {
            throw unreadable(
                    file,
                    "it " + notText.reason(),
                    Remedy.check("check that this is the kit's file, and save it as UTF-8"));
        }
        if (!kit.isComplete()) {
            throw ErrorCode.CREDENTIALS_INVALID.error(
                    "the recovery kit %s has no fingerprint, because the command that wrote it did not finish"
                            .formatted(file),
                    RecoveryKits.issue(kit.cluster(), file.toString()).comment("on the manager"));
        }
        return kit;
    }

    /// Returns whether a path is a pipe or a descriptor of this process. A kit there can be read
    /// only once, and not be written.
    public static boolean isPipe(Path file) {
        if (file.startsWith("/dev/stdin") || file.startsWith("/dev/fd")) {
            return true;
        }
        return Files.exists(file) && !Files.isRegularFile(file) && !Files.isDirectory(file);
    }

    /// Returns the kit in a file, even an incomplete one. Returns empty for any other content, and
    /// if the file does not exist.
    ///
    /// @throws OperatorException (bad input) if the file cannot be read, or has a damaged kit
    static Optional<KitParser.Found> find(Path file) {
        try {
            return load(file);
        } catch (UserText.UnreadableException _) {
            return Optional.empty();
        }
    }

    private static Optional<KitParser.Found> load(Path file) throws UserText.UnreadableException {
        if (AgeIdentities.isKey(file.toString())) {
            throw ErrorCode.USAGE.error(
                    "a recovery kit must be the name of a file, not its content",
                    Remedy.check("save the kit in a file, and pass the name of that file"));
        }
        Optional<String> text = readText(file);
        try {
            return text.flatMap(KitParser::parse);
        } catch (IllegalArgumentException | OperatorException damaged) {
            throw ErrorCode.CREDENTIALS_INVALID.error(
                    "cannot use the recovery kit %s: %s"
                            .formatted(file, Text.printable(String.valueOf(damaged.getMessage()))),
                    Remedy.check("correct that part in a copy of the file, and pass the copy")
                            .or(Remedy.check("use another copy of the kit"))
                            .or(
                                    Remedy.check(
                                            "use its intact keys: pass the file with --identity,"
                                                + " and its settings with --store and --trust")));
        }
    }

    /// Returns empty if the file does not exist.
    private static Optional<String> readText(Path file) throws UserText.UnreadableException {
        String text;
        try {
            text = UserText.read(file);
        } catch (UserText.UnreadableException notText) {
            throw notText;
        } catch (NoSuchFileException _) {
            if (isPipe(file)) {
                throw unreadable(
                        file,
                        "the pipe is closed",
                        Remedy.check(
                                "sudo keeps only the standard input, so send the kit there, and"
                                        + " pass --recovery-kit /dev/stdin"));
            }
            if (Files.isSymbolicLink(file)) {
                throw unreadable(file, "it is a link to a missing file", COPY_THE_KIT);
            }
            return Optional.empty();
        } catch (AccessDeniedException _) {
            throw unreadable(
                    file,
                    "permission denied for user " + System.getProperty("user.name"),
                    Remedy.check("make the file readable for this user").or(Remedy.repeatAsRoot()));
        } catch (IOException failed) {
            throw unreadable(file, ErrorText.of(failed), COPY_THE_KIT);
        }
        if (text.isEmpty() && isPipe(file)) {
            throw unreadable(
                    file,
                    "the pipe is empty",
                    Remedy.check("check the command that sends the kit"));
        }
        return Optional.of(text);
    }

    private static OperatorException unreadable(Path file, String cause, Remedy remedy) {
        return ErrorCode.CREDENTIALS_INVALID.error(
                "cannot read the recovery kit %s: %s".formatted(file, cause), remedy);
    }

    private static OperatorException notAKit(Path file) {
        if (Files.notExists(file)) {
            return ErrorCode.CREDENTIALS_INVALID.error(
                    "the recovery kit %s does not exist".formatted(file), COPY_THE_KIT);
        }
        return ErrorCode.CREDENTIALS_INVALID.error(
                "%s is not a recovery kit: it has no line \"# kit-format:\"".formatted(file),
                Remedy.check(
                        "pass the file that --recovery-kit has written; a plain age identity file"
                                + " goes with --identity"));
    }

    /// Returns the lines that [#read] reads.
    List<String> lines() {
        var lines = new ArrayList<String>();
        lines.add("# kit-format: " + FORMAT);
        lines.add("# cluster: " + cluster);
        if (isComplete()) {
            lines.add("# fingerprint: " + fingerprint);
        }
        store.settings()
                .forEach((name, value) -> {
                    if (!KitSetting.isKnown(name)) {
                        throw new IllegalStateException(
                                "a kit's reader would ignore the setting " + name);
                    }
                    lines.add("# %s: %s".formatted(name, value));
                });
        if (!storeCa.isEmpty()) {
            byte[] pem = storeCa.getBytes(StandardCharsets.UTF_8);
            lines.add("# store-ca: " + Base64.getEncoder().encodeToString(pem));
        }
        lines.add("# backup-recipient: " + keys.backupRecipient());
        lines.add(keys.backup());
        lines.add("# escrow-recipient: " + keys.escrowRecipient());
        lines.add(keys.escrow());
        lines.addAll(keys.others());
        return lines;
    }

    boolean isComplete() {
        return !fingerprint.isEmpty();
    }

    Map<String, String> storeSettings() {
        return store.settings();
    }

    Keys keys() {
        return keys;
    }

    public String cluster() {
        return cluster;
    }

    /// Returns the fingerprint of the key that signed the backups when the kit was written.
    public String fingerprint() {
        return fingerprint;
    }

    /// Returns the store's address. Its CA file, if any, is a path on the machine that wrote the
    /// kit; see [#storeCa].
    public StoreAddress store() {
        return store;
    }

    /// Returns the content of the store's CA file, in PEM.
    public Optional<String> storeCa() {
        return Optional.of(storeCa).filter(pem -> !pem.isEmpty());
    }

    /// Returns all identities, including the one that opens the escrow.
    public AgeIdentities identities() {
        return AgeIdentities.of(keys.all());
    }

    /// Returns the text of an identity file that opens the backups, but not the escrow.
    public String backupIdentities() {
        return keys.backup() + "\n";
    }
}
