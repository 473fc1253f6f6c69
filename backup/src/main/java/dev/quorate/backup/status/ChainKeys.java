package dev.quorate.backup.status;

import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.segment.ChainKey;
import dev.quorate.backup.log.segment.SegmentEncryption;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.state.file.FileClusterState;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// The keys with which this manager continues the chains of an encrypted log: it cannot read them
/// from the store, where they lie for the recipients alone. Without its key a chain ends, and
/// another begins with a snapshot.
///
/// A key is in one file of each lineage: its hexadecimal text, then a line for each recipient.
public final class ChainKeys {
    private static final HexFormat HEX = HexFormat.of();

    private final Path directory;
    private final AgeRecipients recipients;

    /// @param directory of this manager's own, mode 0700; made when it is needed
    /// @param recipients for whom the log is encrypted; with none it is not
    public ChainKeys(Path directory, AgeRecipients recipients) {
        this.directory = directory;
        this.recipients = recipients;
    }

    /// Those of a cluster that this manager knows.
    public static ChainKeys of(Cluster cluster) throws IOException {
        return new ChainKeys(
                directory(cluster.state()),
                new AgeRecipients(cluster.spec().backup().recipients()));
    }

    /// The keys that this manager has, whoever the recipients are by now; it makes none.
    ///
    /// @return that of a lineage, [ChainKey#NONE] where there is none or it cannot be read
    public static Function<LineageId, ChainKey> known(FileClusterState home) {
        return lineage -> {
            try {
                return key(Files.readAllLines(file(directory(home), lineage)));
            } catch (IOException none) {
                return ChainKey.NONE;
            }
        };
    }

    /// How segments of a lineage are encrypted. Whoever is a recipient no longer must not have the
    /// key of what is written from now on: other recipients get another key.
    public synchronized SegmentEncryption of(LineageId lineage) throws IOException {
        if (!recipients.any()) {
            return SegmentEncryption.NONE;
        }
        var file = file(directory, lineage);
        var known = read(file);
        if (known.isPresent()) {
            return new SegmentEncryption(known.get(), recipients);
        }
        var lines = new ArrayList<String>();
        var fresh = ChainKey.random();
        lines.add(HEX.formatHex(fresh.bytes()));
        lines.addAll(sorted());
        DurableFiles.directory(directory);
        DurableFiles.replace(
                file, (String.join("\n", lines) + "\n").getBytes(StandardCharsets.US_ASCII));
        return new SegmentEncryption(fresh, recipients);
    }

    private Optional<ChainKey> read(Path file) throws IOException {
        if (!Files.exists(file)) {
            return Optional.empty();
        }
        var lines = Files.readAllLines(file);
        return lines.isEmpty() || !lines.subList(1, lines.size()).equals(sorted())
                ? Optional.empty()
                : Optional.of(key(lines)).filter(ChainKey::keyed);
    }

    private static ChainKey key(List<String> lines) {
        try {
            return lines.isEmpty() ? ChainKey.NONE : ChainKey.of(HEX.parseHex(lines.getFirst()));
        } catch (IllegalArgumentException damaged) {
            return ChainKey.NONE;
        }
    }

    private static Path directory(FileClusterState home) {
        return home.directory().resolve("chains");
    }

    private static Path file(Path directory, LineageId lineage) {
        return directory.resolve(lineage + ".key");
    }

    private List<String> sorted() {
        return recipients.texts().stream().sorted().distinct().toList();
    }
}
