package dev.quorate.backup.foreign;

import com.github.luben.zstd.Zstd;

import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/// Puts the packaging of other backup tools around a snapshot.
public final class TestPackaging {

    public static final byte[] TEXT =
            "not a snapshot\n".repeat(1000).getBytes(StandardCharsets.US_ASCII);

    private TestPackaging() {}

    /// Packs a snapshot as the named tool does.
    public static byte[] pack(String form, byte[] snapshot) throws IOException {
        return switch (form) {
            case "plain" -> snapshot;
            case "gzip" -> gzip(snapshot);
            case "zstd" -> Zstd.compress(snapshot);
            case "k3s" -> zip(List.of(Map.entry("etcd-snapshot-node1-1767323045", snapshot)));
            case "rke1" ->
                    zip(
                            List.of(
                                    Map.entry("backup/2026-01-02_etcd", snapshot),
                                    Map.entry("etc/kubernetes/2026-01-02_etcd.rkestate", TEXT)));
            case "k0s" ->
                    gzip(
                            tar(
                                    List.of(
                                            Map.entry("pki/ca.key", TEXT),
                                            Map.entry("etcd-snapshot.db", snapshot),
                                            Map.entry("k0s.yaml", TEXT))));
            default -> throw new IllegalArgumentException(form);
        };
    }

    public static byte[] gzip(byte[] content) throws IOException {
        var bytes = new ByteArrayOutputStream();
        try (var out = new GZIPOutputStream(bytes)) {
            out.write(content);
        }
        return bytes.toByteArray();
    }

    public static byte[] zip(List<Map.Entry<String, byte[]>> entries) throws IOException {
        var bytes = new ByteArrayOutputStream();
        try (var out = new ZipOutputStream(bytes)) {
            for (var entry : entries) {
                out.putNextEntry(new ZipEntry(entry.getKey()));
                out.write(entry.getValue());
            }
        }
        return bytes.toByteArray();
    }

    public static byte[] tar(List<Map.Entry<String, byte[]>> entries) throws IOException {
        var bytes = new ByteArrayOutputStream();
        try (var out = new TarArchiveOutputStream(bytes)) {
            for (var entry : entries) {
                var header = new TarArchiveEntry(entry.getKey());
                header.setSize(entry.getValue().length);
                out.putArchiveEntry(header);
                out.write(entry.getValue());
                out.closeArchiveEntry();
            }
        }
        return bytes.toByteArray();
    }
}
