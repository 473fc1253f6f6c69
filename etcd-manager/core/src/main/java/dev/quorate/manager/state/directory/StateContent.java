package dev.quorate.manager.state.directory;

import dev.quorate.io.DurableFiles;
import dev.quorate.manager.state.StateStore;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// A part of the state in memory, in a form that is equal for every kind of store.
///
/// @param values the content of records and logs in base64, by key
/// @param trees the files that are read by path, by key and then by path within it
record StateContent(Map<String, String> values, Map<String, Map<String, Entry>> trees) {
    private static final List<String> VALUES =
            List.of(
                    "record.json",
                    StoredClusterState.MANAGER,
                    StoredClusterState.CLAIM,
                    "restore-abandoned",
                    "spool/archived.json",
                    "spool/pending-snapshot");

    /// Matches locks and this machine's caches among the records.
    private static final Pattern NOT_COPIED =
            Pattern.compile(".*\\.(lock|yield)(\\..*)?|segments|verified-segment");

    /// @param content the target of a symbolic link, or the bytes of a file in base64
    record Entry(boolean link, String content) {
        @Override
        public String toString() {
            return link ? content : "file";
        }
    }

    /// Reads the state that belongs to no cluster, except for the header.
    static StateContent ofManager(StateStore store) throws IOException {
        return read(store, List.of(), List.of(ManagerState.KNOWN_HOSTS));
    }

    /// @param cluster the cluster's directory in the store
    static StateContent ofCluster(StateStore store, String cluster) throws IOException {
        var values = new ArrayList<>(VALUES);
        for (var directory : List.of("journal", "records")) {
            store.list(cluster + "/" + directory).stream()
                    .filter(NOT_COPIED.asMatchPredicate().negate())
                    .forEach(name -> values.add(directory + "/" + name));
        }
        var trees = new ArrayList<>(List.of("cluster.yaml", "pki", "chains"));
        trees.addAll(StoredClusterState.CREDENTIALS);
        values.replaceAll(name -> cluster + "/" + name);
        trees.replaceAll(name -> cluster + "/" + name);
        return read(store, values, trees);
    }

    private static StateContent read(StateStore store, List<String> values, List<String> trees)
            throws IOException {
        var content = new StateContent(new TreeMap<>(), new TreeMap<>());
        for (var key : values) {
            store.read(key).ifPresent(bytes -> content.values.put(key, encode(bytes)));
        }
        for (var key : trees) {
            content.trees.put(key, entries(store.files(key)));
        }
        return content;
    }

    private static Map<String, Entry> entries(Path root) throws IOException {
        var entries = new TreeMap<String, Entry>();
        if (!Files.exists(root)) {
            return entries;
        }
        // An operator may have linked the whole tree to another disk.
        var real = root.toRealPath();
        try (var files = Files.walk(real)) {
            for (var file : files.toList()) {
                var name = real.relativize(file).toString();
                if (name.contains(".partial")
                        || Files.isDirectory(file, LinkOption.NOFOLLOW_LINKS)) {
                    continue;
                }
                entries.put(
                        name,
                        Files.isSymbolicLink(file)
                                ? new Entry(true, Files.readSymbolicLink(file).toString())
                                : new Entry(false, encode(Files.readAllBytes(file))));
            }
        }
        return entries;
    }

    /// Makes the same part of another store equal to this content.
    ///
    /// @param present the content of that part, which an earlier migration may have left
    void replace(StateContent present, StateStore target) throws IOException {
        for (var key : present.values.keySet()) {
            if (!values.containsKey(key)) {
                target.delete(key);
            }
        }
        for (var tree : trees.entrySet()) {
            if (!tree.getValue().equals(present.trees.get(tree.getKey()))) {
                var root = target.files(tree.getKey());
                target.changeFiles(tree.getKey(), () -> write(root, tree.getValue()));
            }
        }
        for (var value : values.entrySet()) {
            if (!value.getValue().equals(present.values.get(value.getKey()))) {
                target.write(value.getKey(), decode(value.getValue()), StateStore.Durability.SYNC);
            }
        }
    }

    private static void write(Path root, Map<String, Entry> entries) throws IOException {
        DurableFiles.deleteTree(root);
        for (var entry : entries.entrySet()) {
            var file = root.resolve(entry.getKey());
            DurableFiles.directory(Objects.requireNonNull(file.getParent()));
            if (entry.getValue().link()) {
                Files.createSymbolicLink(file, Path.of(entry.getValue().content()));
                DurableFiles.syncParent(file);
            } else {
                DurableFiles.replace(file, decode(entry.getValue().content()));
            }
        }
    }

    private static String encode(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }

    private static byte[] decode(String text) {
        return Base64.getDecoder().decode(text);
    }
}
