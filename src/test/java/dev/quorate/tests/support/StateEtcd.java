package dev.quorate.tests.support;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// An etcd cluster with mutual TLS that holds shared state, and the variables that select it.
///
/// @param identity the file with the age identity
public record StateEtcd(UnmanagedEtcd etcd, Path identity) implements AutoCloseable {
    private static final String IDENTITY =
            "AGE-SECRET-KEY-1GFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPQ4EGAEX";

    /// @param directory is created if missing; the caller deletes it
    public static StateEtcd start(Path directory) throws IOException {
        return start(directory, 1);
    }

    public static StateEtcd start(Path directory, int members) throws IOException {
        var etcd =
                UnmanagedEtcd.start(
                        "3.6.18", directory, members, UnmanagedEtcd.Transport.MUTUAL_TLS);
        return new StateEtcd(
                etcd, Files.writeString(directory.resolve("state.key"), IDENTITY + "\n"));
    }

    /// Returns the first member, to stop or freeze it.
    public EtcdProcess member() {
        return etcd.member(1);
    }

    public String url(String prefix) {
        return "etcd://%s/%s"
                .formatted(
                        etcd.endpoints().stream()
                                .map(String::valueOf)
                                .collect(Collectors.joining(",")),
                        prefix);
    }

    /// Returns the credential variables, without `QUORATE_STATE`.
    public Map<String, String> credentials() {
        return Map.of(
                "QUORATE_STATE_CACERT", etcd.caFile().toString(),
                "QUORATE_STATE_CERT", etcd.certFile().toString(),
                "QUORATE_STATE_KEY", etcd.keyFile().toString(),
                "QUORATE_STATE_IDENTITY", identity.toString());
    }

    /// Returns all variables for the state below a prefix.
    public Map<String, String> variables(String prefix) {
        var variables = new HashMap<>(credentials());
        variables.put("QUORATE_STATE", url(prefix));
        return variables;
    }

    public Map<String, String> variables() {
        return variables("quorate");
    }

    /// Reads a key as a client that has no identity.
    public byte[] get(String key) throws IOException, InterruptedException {
        var printed = etcdctl(new byte[0], "get", key, "--print-value-only");
        return Arrays.copyOf(printed, printed.length - 1);
    }

    /// Writes a key as a client that has no identity.
    public void put(String key, byte[] value) throws IOException, InterruptedException {
        var _ = etcdctl(value, "put", key);
    }

    private byte[] etcdctl(byte[] input, String... arguments)
            throws IOException, InterruptedException {
        var builder =
                new ProcessBuilder(
                        etcd.programs().etcdctl().toString(),
                        "--endpoints=" + member().clientUrl(),
                        "--cacert=" + etcd.caFile(),
                        "--cert=" + etcd.certFile(),
                        "--key=" + etcd.keyFile(),
                        "--command-timeout=60s",
                        "--dial-timeout=60s");
        builder.command().addAll(List.of(arguments));
        var process = builder.start();
        try (var in = process.getOutputStream()) {
            in.write(input);
        }
        var printed = process.getInputStream().readAllBytes();
        if (process.waitFor() != 0) {
            throw new IOException(process.errorReader().readAllAsString());
        }
        return printed;
    }

    @Override
    public void close() {
        etcd.close();
    }
}
