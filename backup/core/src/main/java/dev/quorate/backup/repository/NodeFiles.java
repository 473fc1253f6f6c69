package dev.quorate.backup.repository;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.backup.format.DocumentException;

import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// Files of one control plane node, with their modes and owners.
///
/// @param entries by absolute path; the path of a directory ends with a slash
public record NodeFiles(SortedMap<String, Entry> entries) {
    private static final Pattern PATH = Pattern.compile("(/(?!\\.\\.?(/|$))[^/\\p{Cntrl}]+)+/?");
    private static final Pattern ENCRYPTION =
            Pattern.compile("\\bkind[\"']?\\s*:\\s*[\"']?EncryptionConfig");

    public NodeFiles {
        entries = Collections.unmodifiableSortedMap(new TreeMap<>(entries));
    }

    /// @param link the target of a symbolic link, or an empty string
    /// @param base64 the content
    public record Entry(int mode, long user, long group, String link, String base64) {
        public byte[] content() {
            return Base64.getDecoder().decode(base64);
        }

        public String text() {
            return new String(content(), UTF_8);
        }

        public Entry withText(String text) {
            return new Entry(
                    mode,
                    user,
                    group,
                    "",
                    Base64.getEncoder().encodeToString(text.getBytes(UTF_8)));
        }

        @Override
        public String toString() {
            return "Entry[content redacted]";
        }
    }

    public Optional<String> text(String path) {
        return Optional.ofNullable(entries.get(path)).map(Entry::text);
    }

    /// Returns the paths of the entries that are not directories.
    public List<String> files() {
        return entries.keySet().stream().filter(path -> !path.endsWith("/")).toList();
    }

    /// Returns whether a path has this content, with any mode and owner.
    public boolean has(String path, Entry other) {
        var own = entries.get(path);
        return own != null && own.link.equals(other.link) && own.base64.equals(other.base64);
    }

    /// Returns the text of every `EncryptionConfiguration`.
    public List<String> encryptionConfigs() {
        return entries.values().stream().map(Entry::text).filter(ENCRYPTION.asPredicate()).toList();
    }

    /// Reads a tar file whose names are relative to the root directory.
    public static NodeFiles unpack(byte[] bytes) throws IOException {
        var entries = new TreeMap<String, Entry>();
        try (var tar = new TarArchiveInputStream(new ByteArrayInputStream(bytes), "UTF-8")) {
            for (var at = tar.getNextEntry(); at != null; at = tar.getNextEntry()) {
                var path = "/" + at.getName();
                if (at.isSparse() || !PATH.matcher(path).matches()) {
                    throw new DocumentException("it has an unsafe entry: " + path);
                }
                entries.put(
                        path,
                        new Entry(
                                at.getMode() & 0777,
                                at.getLongUserId(),
                                at.getLongGroupId(),
                                at.getLinkName(),
                                Base64.getEncoder().encodeToString(tar.readAllBytes())));
            }
        }
        return new NodeFiles(entries);
    }

    /// Returns a tar file, which is the same for equal files.
    public byte[] pack() throws IOException {
        var bytes = new ByteArrayOutputStream();
        try (var tar = new TarArchiveOutputStream(bytes, "UTF-8")) {
            tar.setLongFileMode(TarArchiveOutputStream.LONGFILE_POSIX);
            tar.setBigNumberMode(TarArchiveOutputStream.BIGNUMBER_POSIX);
            for (var each : entries.entrySet()) {
                var name = each.getKey().substring(1);
                var entry = each.getValue();
                var header =
                        entry.link().isEmpty()
                                ? new TarArchiveEntry(name)
                                : new TarArchiveEntry(name, TarArchiveEntry.LF_SYMLINK);
                header.setLinkName(entry.link());
                header.setMode(entry.mode());
                header.setUserId(entry.user());
                header.setGroupId(entry.group());
                header.setModTime(0);
                header.setSize(entry.content().length);
                tar.putArchiveEntry(header);
                tar.write(entry.content());
                tar.closeArchiveEntry();
            }
        }
        return bytes.toByteArray();
    }
}
