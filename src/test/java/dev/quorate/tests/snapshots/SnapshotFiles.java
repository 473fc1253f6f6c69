package dev.quorate.tests.snapshots;

import com.github.luben.zstd.Zstd;

import dev.quorate.tests.fixture.EtcdProcesses;
import dev.quorate.tests.fixture.EtcdTestBinaries;

import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/// Snapshot files of a real etcd, and the packaging that other tools put around them.
///
/// @param saved the output of `etcdctl snapshot save`
/// @param copied a copy of `member/snap/db`, made while the member was running
/// @param withAuth a snapshot with the same keys and authentication enabled
record SnapshotFiles(Path saved, Path copied, Path withAuth) {
    static final int KEYS = 3;
    static final long REVISION = 4;
    static final String VALUE = "value-from-the-file";
    static final String PASSWORD = "secret";
    static final byte[] TEXT = "not a snapshot\n".repeat(1000).getBytes(StandardCharsets.US_ASCII);

    static SnapshotFiles of(String version, Path directory)
            throws IOException, InterruptedException {
        var files =
                new SnapshotFiles(
                        directory.resolve("saved"),
                        directory.resolve("copied"),
                        directory.resolve("auth"));
        try (var etcd =
                EtcdProcesses.start(
                        EtcdTestBinaries.of(version), Files.createDirectories(directory), 1)) {
            var member = etcd.member(1);
            for (int i = 0; i < KEYS; i++) {
                etcd.etcdctl(member, "put", "/app/" + i, VALUE);
            }
            // Taking a snapshot also commits the writes to the database file.
            etcd.etcdctl(member, "snapshot", "save", files.saved.toString());
            Files.copy(member.dataDirectory().resolve("member/snap/db"), files.copied);
            etcd.etcdctl(member, "user", "add", "root:" + PASSWORD);
            etcd.etcdctl(member, "user", "grant-role", "root", "root");
            etcd.etcdctl(member, "auth", "enable");
            etcd.etcdctl(
                    member,
                    "--user",
                    "root:" + PASSWORD,
                    "snapshot",
                    "save",
                    files.withAuth.toString());
        }
        return files;
    }

    /// Packs a snapshot as the named tool does.
    static byte[] pack(String form, byte[] snapshot) throws IOException {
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

    static byte[] gzip(byte[] content) throws IOException {
        var bytes = new ByteArrayOutputStream();
        try (var out = new GZIPOutputStream(bytes)) {
            out.write(content);
        }
        return bytes.toByteArray();
    }

    static byte[] zip(List<Map.Entry<String, byte[]>> entries) throws IOException {
        var bytes = new ByteArrayOutputStream();
        try (var out = new ZipOutputStream(bytes)) {
            for (var entry : entries) {
                out.putNextEntry(new ZipEntry(entry.getKey()));
                out.write(entry.getValue());
            }
        }
        return bytes.toByteArray();
    }

    static byte[] tar(List<Map.Entry<String, byte[]>> entries) throws IOException {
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
