package dev.quorate.cli.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.KeyValueClient;

import java.util.Map;
import java.util.TreeMap;

/// Damages the demo's configuration keys, and checks that their revert has kept the good writes.
final class DemoAccident {
    private static final String PREFIX = "config/";
    private static final byte[] WRONG = "wrong".getBytes(UTF_8);

    private final DemoShell shell;
    private final KeyValueClient client;
    private final Map<String, String> expected = new TreeMap<>();

    DemoAccident(DemoShell shell, KeyValueClient client) {
        this.shell = shell;
        this.client = client;
    }

    /// Runs the script and a later good write, and returns the script's revisions as `FIRST-LAST`.
    String runBadScript() throws EtcdException, InterruptedException {
        putGood("database");
        putGood("features");
        putGood("routes");
        shell.command("./migrate.sh  # a bad script, while the client keeps writing");
        long first = client.put(PREFIX + "database", WRONG);
        client.delete(PREFIX + "features");
        client.delete(PREFIX + "routes");
        long last = client.put(PREFIX + "junk", WRONG);
        shell.result(
                "It overwrote 1 key, deleted 2 and created 1 in revisions %d to %d"
                        .formatted(first, last));
        shell.command("etcdctl put config/limits ...  # a later, correct write");
        putGood("limits");
        return first + "-" + last;
    }

    private void putGood(String name) throws EtcdException, InterruptedException {
        byte[] value = DemoWriter.value(PREFIX + name);
        client.put(PREFIX + name, value);
        expected.put(PREFIX + name, new String(value, UTF_8));
    }

    void revert(String revisions) throws EtcdException, InterruptedException {
        shell.run(
                "revert -c demo --prefix %s --revisions %s --confirm demo"
                        .formatted(PREFIX, revisions));
        var actual = new TreeMap<String, String>();
        for (KeyValueClient.Entry entry : client.list(PREFIX, Integer.MAX_VALUE)) {
            actual.put(new String(entry.key(), UTF_8), new String(entry.value(), UTF_8));
        }
        if (!actual.equals(expected)) {
            throw ErrorCode.VERIFICATION_FAILED.error(
                    "the keys after the revert are %s instead of %s".formatted(actual, expected),
                    "Only the demo's own clusters were changed.",
                    Remedy.check("report this as a bug, with the output above"));
        }
        shell.result("3 keys have their old values, the junk is gone, and the later write is kept");
    }
}
