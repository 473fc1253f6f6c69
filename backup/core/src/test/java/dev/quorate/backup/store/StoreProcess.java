package dev.quorate.backup.store;

import dev.quorate.OperatorException;
import dev.quorate.backup.repository.Stores;
import dev.quorate.manager.spec.value.StoreAddress;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Uses a store from a separate process, which a test can kill or give a small heap.
public final class StoreProcess {
    private static final String KEYS_OF_THE_STORE = "QUORATE_TEST_STORE_KEYS";

    private StoreProcess() {}

    /// Starts the process with an empty environment. It gets only the keys and the saved variables
    /// of the settings. Without those, it searches the default credential sources.
    public static Process start(
            StoreAddress address,
            StoreSettings settings,
            List<String> jvmArguments,
            List<String> arguments)
            throws IOException {
        var command = new ArrayList<String>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(jvmArguments);
        command.addAll(List.of("-cp", System.getProperty("java.class.path")));
        command.add(StoreProcess.class.getName());
        command.addAll(arguments);
        address.settings().forEach((name, value) -> command.add(name + "=" + value));
        var process = new ProcessBuilder(command).redirectErrorStream(true);
        process.environment().clear();
        settings.saved().ifPresent(saved -> process.environment().putAll(saved.values()));
        settings.keys()
                .ifPresent(pair ->
                        process.environment()
                                .put(
                                        KEYS_OF_THE_STORE,
                                        pair.accessKeyId() + " " + pair.secretAccessKey()));
        return process.start();
    }

    /// Returns the next output line with a prefix, or empty at the end of the output.
    public static Optional<String> line(BufferedReader output, String prefix) throws IOException {
        for (var line = output.readLine(); line != null; line = output.readLine()) {
            if (line.startsWith(prefix)) {
                return Optional.of(line);
            }
        }
        return Optional.empty();
    }

    /// Arguments: `put KEY BYTES` or `hang KEY BYTES`, then the address's settings as `NAME=VALUE`.
    public static void main(String[] arguments) throws Exception {
        try (var store = open(arguments)) {
            var key = new ObjectKey(arguments[1]);
            var bytes = Long.parseLong(arguments[2]);
            var source = arguments[0].equals("hang") ? hanging(bytes) : Sample.stream(1, bytes);
            System.out.println("RESULT " + store.put(key, source, PutCondition.IF_ABSENT));
        } catch (OperatorException e) {
            System.out.println("REFUSED " + e.code() + " " + e.problem());
        }
    }

    private static BackupStore open(String[] arguments) {
        Map<String, String> address =
                Stream.of(arguments)
                        .skip(3)
                        .map(setting -> setting.split("=", 2))
                        .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
        var settings =
                Optional.ofNullable(System.getenv(KEYS_OF_THE_STORE))
                        .map(pair -> pair.split(" ", 2))
                        .map(pair -> new S3Keys(pair[0], pair[1]))
                        .map(given -> TestStoreSettings.withKeys(StoreSettings.DEFAULT, given))
                        .orElse(StoreSettings.DEFAULT);
        return Stores.open(StoreAddress.fromSettings(address), settings);
    }

    private static ObjectSource hanging(long bytes) {
        return out -> {
            Sample.stream(1, bytes).writeTo(out);
            System.out.println("WRITTEN");
            Thread.currentThread().join();
        };
    }
}
