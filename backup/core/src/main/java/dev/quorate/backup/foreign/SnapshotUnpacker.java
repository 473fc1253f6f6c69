package dev.quorate.backup.foreign;

import com.github.luben.zstd.ZstdInputStream;
import com.google.common.io.ByteStreams;
import com.google.common.io.CountingInputStream;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.ShellText;
import dev.quorate.Text;
import dev.quorate.TransferListener;
import dev.quorate.backup.snapshot.bolt.Corruption.Kind;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.io.DurableFiles;

import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipInputStream;

/// Extracts the snapshot from a file that is compressed with gzip or zstd, is a zip or tar archive,
/// or both.
///
/// Formats and the snapshot entry are recognized by their content, because k3s uses no file
/// extension and every tool names the entry differently. Entry names are never used as paths. Any
/// other [Wrapper], or one within another, is named with the command that removes it.
final class SnapshotUnpacker {
    private static final int BUFFER_BYTES = 1 << 16;
    private static final int CHUNK_BYTES = 1 << 20;
    private static final String BOLT_MAGIC = "edda0ced";
    private static final int BOLT_MAGIC_OFFSET = 16;
    private static final int PAGE_BYTES = 4096;

    private final Path file;
    private final List<Wrapper> layers = new ArrayList<>();
    private final IgnoredParts ignored = new IgnoredParts();

    /// Empty if the snapshot is only searched for.
    private final Optional<TemporaryDirectory> temporary;

    private final TransferListener listener;
    private boolean found;
    private Optional<Unopened> unopened = Optional.empty();
    private Optional<String> entry = Optional.empty();
    private Optional<Path> database = Optional.empty();

    /// The location of the bare snapshot.
    ///
    /// @param database the original file if it needed no unpacking
    /// @param layers the formats that were removed, outermost first
    /// @param entry the name of the snapshot in its archive
    /// @param hasLog whether the archive also has a write-ahead log
    record Unpacked(Path database, List<String> layers, Optional<String> entry, boolean hasLog) {}

    /// A wrapper that may have the snapshot in it.
    ///
    /// @param entry its name in the archive
    private record Unopened(Wrapper wrapper, Optional<String> entry) {}

    /// What a file turns out to be.
    enum Content {
        SNAPSHOT,
        /// The file is damaged, protected, or in a wrapper that Quorate cannot open.
        UNREADABLE,
        OTHER
    }

    private SnapshotUnpacker(
            Path file, Optional<TemporaryDirectory> temporary, TransferListener listener) {
        this.file = file;
        this.temporary = temporary;
        this.listener = listener;
    }

    /// Unpacks the snapshot, and warns of the other data in the file.
    ///
    /// @throws SnapshotException if the packaging is damaged or does not contain exactly one
    ///   snapshot
    /// @throws OperatorException if another program must remove a wrapper first
    static Unpacked unpack(Path file, TemporaryDirectory temporary, TransferListener listener)
            throws IOException {
        return new SnapshotUnpacker(file, Optional.of(temporary), listener).unpack();
    }

    /// Searches a file for a snapshot, and writes nothing.
    static Content probe(Path file) throws IOException {
        var unpacker = new SnapshotUnpacker(file, Optional.empty(), TransferListener.none());
        boolean readable;
        try {
            unpacker.scan();
            readable = unpacker.unopened.isEmpty();
        } catch (SnapshotException | AccessDeniedException _) {
            readable = false;
        }
        if (unpacker.found) {
            return Content.SNAPSHOT;
        }
        return readable ? Content.OTHER : Content.UNREADABLE;
    }

    /// Like [#unpack], but keeps the part of the snapshot that precedes any damage in the
    /// packaging.
    static DamagedFile salvage(Path file, TemporaryDirectory temporary, TransferListener listener)
            throws IOException {
        var unpacker = new SnapshotUnpacker(file, Optional.of(temporary), listener);
        try {
            return new DamagedFile(file, unpacker.unpack().database(), Optional.empty());
        } catch (SnapshotException damaged) {
            if (damaged.finding().kind() != Kind.PACKAGING_INVALID || unpacker.database.isEmpty()) {
                throw damaged;
            }
            return new DamagedFile(
                    file,
                    unpacker.database.get(),
                    Optional.of(new Problem(damaged.finding().detail())));
        }
    }

    private Unpacked unpack() throws IOException {
        scan();
        if (!found && unopened.isPresent()) {
            throw refusal(unopened.get());
        }
        if (!found && !layers.isEmpty()) {
            throw new SnapshotException(
                    Kind.NOT_A_SNAPSHOT,
                    0,
                    "the %s file contains no bbolt database".formatted(layers.getLast().label()));
        }
        ignored.report(file, listener);
        return new Unpacked(database.orElse(file), labels(), entry, ignored.hasLog());
    }

    private List<String> labels() {
        return layers.stream().map(Wrapper::label).toList();
    }

    /// Suggests the command for the outermost layer. If a wrapper remains, the next run names it.
    private OperatorException refusal(Unopened inner) {
        String problem;
        Wrapper outer;
        if (layers.isEmpty()) {
            outer = inner.wrapper();
            problem = "it is in the %s format".formatted(outer.label());
        } else {
            // tar removes the compression itself.
            outer = layers.getLast();
            problem =
                    "%s in this %s file is in the %s format"
                            .formatted(
                                    inner.entry().map(Text::printable).orElse("the data"),
                                    outer.label(),
                                    inner.wrapper().label());
        }
        var arguments = new ArrayList<>(List.of(file.toString()));
        // The archive chooses the name, which must not become an option.
        inner.entry()
                .filter(name -> !name.startsWith("-") && name.equals(Text.printable(name)))
                .ifPresent(arguments::add);
        String output = ShellText.quoted(file.getFileName() + ".unpacked");
        return ErrorCode.NOT_A_SNAPSHOT.error(
                "cannot open %s: %s, which Quorate does not unpack%s"
                        .formatted(file, problem, layers.isEmpty() ? "" : " there"),
                Remedy.shell(
                                "(umask 077; %s %s > %s)"
                                        .formatted(
                                                outer.command(),
                                                ShellText.arguments(arguments),
                                                output))
                        .comment("then use that file"));
    }

    private void scan() throws IOException {
        try (var counted = new CountingInputStream(Files.newInputStream(file))) {
            try {
                read(new BufferedInputStream(counted, BUFFER_BYTES));
            } catch (SnapshotException known) {
                throw known;
            } catch (IOException | IllegalArgumentException damaged) {
                throw new SnapshotException(
                        Kind.PACKAGING_INVALID,
                        counted.getCount(),
                        "cannot unpack %s: %s"
                                .formatted(
                                        String.join(", ", labels()),
                                        damaged.getMessage() == null
                                                ? "unexpected end of file"
                                                : damaged.getMessage()),
                        damaged);
            }
        }
    }

    private void read(BufferedInputStream packed) throws IOException {
        if (isDatabase(packed)) {
            found = true;
            return;
        }
        try (var in = new BufferedInputStream(decompress(packed), BUFFER_BYTES)) {
            if (isDatabase(in)) {
                extract(in);
            } else if (is(in, Wrapper.ZIP)) {
                layers.add(Wrapper.ZIP);
                // Unlike the reader of Commons Compress, the JDK's checks each entry's CRC.
                var zip = new ZipInputStream(in, StandardCharsets.ISO_8859_1);
                for (var next = zip.getNextEntry(); next != null; next = zip.getNextEntry()) {
                    readEntry(next.getName(), zip);
                }
            } else if (is(in, Wrapper.TAR)) {
                layers.add(Wrapper.TAR);
                var tar = new TarArchiveInputStream(in);
                for (var next = tar.getNextEntry(); next != null; next = tar.getNextEntry()) {
                    readEntry(next.getName(), tar);
                }
                if (hasMoreThanPadding(in)) {
                    ignored.add("the data after the end of the tar archive");
                }
            } else {
                unopened = Wrapper.of(in).map(wrapper -> new Unopened(wrapper, Optional.empty()));
            }
            if (!layers.isEmpty()) {
                // The compression's checksum is at the end. It also tells a damaged snapshot from
                // other data.
                ByteStreams.exhaust(in);
            }
        }
    }

    private static boolean hasMoreThanPadding(BufferedInputStream in) throws IOException {
        int next = in.read();
        while (next == 0) {
            next = in.read();
        }
        return next > 0;
    }

    private InputStream decompress(BufferedInputStream packed) throws IOException {
        if (is(packed, Wrapper.GZIP)) {
            layers.add(Wrapper.GZIP);
            return new GZIPInputStream(packed, BUFFER_BYTES);
        }
        if (is(packed, Wrapper.ZSTD)) {
            layers.add(Wrapper.ZSTD);
            return new ZstdInputStream(packed);
        }
        return packed;
    }

    private void readEntry(String name, InputStream content) throws IOException {
        var in = new BufferedInputStream(content, BUFFER_BYTES);
        if (!isDatabase(in)) {
            skipEntry(name, in);
            return;
        }
        if (entry.isPresent()) {
            throw new SnapshotException(
                    Kind.FORMAT_UNSUPPORTED,
                    0,
                    "the archive contains several databases (%s and %s); extract one of them first"
                            .formatted(entry.get(), Text.printable(name)));
        }
        entry = Optional.of(Text.printable(name));
        extract(in);
    }

    private void skipEntry(String name, BufferedInputStream in) throws IOException {
        if (unopened.isEmpty()) {
            unopened = Wrapper.of(in).map(wrapper -> new Unopened(wrapper, Optional.of(name)));
        }
        if (in.read() >= 0) {
            ignored.add(name);
        }
    }

    /// Checks the free space continuously, because the size that an archive declares cannot be
    /// trusted.
    private void extract(InputStream in) throws IOException {
        found = true;
        if (temporary.isEmpty()) {
            return;
        }
        listener.started("unpacking", 0);
        var chunk = new byte[CHUNK_BYTES];
        int filled = 0;
        try {
            for (int read; (read = in.readNBytes(chunk, filled, PAGE_BYTES)) > 0; ) {
                filled += read;
                if (filled + PAGE_BYTES > chunk.length) {
                    append(chunk, filled);
                    filled = 0;
                }
            }
        } catch (IOException damaged) {
            // A rescue can use the pages before the damage.
            append(chunk, filled);
            throw damaged;
        }
        append(chunk, filled);
    }

    /// Throws unchecked exceptions, so that a problem with the local disk is not reported as
    /// damage.
    private void append(byte[] chunk, int length) {
        try {
            Path copy = temporary.orElseThrow().resolve("unpacked.db", length);
            database = Optional.of(copy);
            try (var out = Channels.newOutputStream(DurableFiles.append(copy))) {
                out.write(chunk, 0, length);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Checks both meta pages, because the first may be damaged. A tar entry can start where the
    /// second would be.
    private static boolean isDatabase(BufferedInputStream in) throws IOException {
        return has(in, BOLT_MAGIC_OFFSET, BOLT_MAGIC)
                || (has(in, PAGE_BYTES + BOLT_MAGIC_OFFSET, BOLT_MAGIC) && !is(in, Wrapper.TAR));
    }

    private static boolean is(BufferedInputStream in, Wrapper wrapper) throws IOException {
        return Wrapper.of(in).equals(Optional.of(wrapper));
    }

    private static boolean has(BufferedInputStream in, int offset, String hex) throws IOException {
        var magic = HexFormat.of().parseHex(hex);
        int end = offset + magic.length;
        in.mark(end);
        var start = in.readNBytes(end);
        in.reset();
        return start.length == end && Arrays.equals(start, offset, end, magic, 0, magic.length);
    }
}
