package dev.quorate.tests.local.inspection;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.manager.etcd.grpc.KeyValueClient;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Runs the commands that `backup log --deleted` prints.
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class DeletionUndoIT {
    @TempDir private static Path root;
    private static ArchivedCluster fixture;

    @BeforeAll
    static void start() throws Exception {
        fixture = ArchivedCluster.start(root.resolve("home"));
    }

    @AfterAll
    static void stop() throws Exception {
        fixture.close();
    }

    private static long put(String key, String value) throws Exception {
        return fixture.keys.put(key, value.getBytes(UTF_8));
    }

    private static void takeAndRelease(String lock) throws Exception {
        put(lock, "held");
        fixture.keys.delete(lock);
    }

    private static Map<String, String> keys(String prefix) throws Exception {
        var keys = new TreeMap<String, String>();
        for (KeyValueClient.Entry entry : fixture.keys.list(prefix, 1000)) {
            keys.put(new String(entry.key(), UTF_8), new String(entry.value(), UTF_8));
        }
        return keys;
    }

    /// Runs the first command that a search prints, and returns it.
    private static String undo(String prefix) throws Exception {

        String advice =
                fixture.quorate.succeed("backup", "log", "-c", "dev", "--deleted", prefix).err();
        String command = advice.replaceFirst("(?s).*next:  quorate (.*?)  #.*", "$1");
        fixture.quorate.succeed((command + " --yes").split(" "));
        return command;
    }

    @Test
    @Order(1)
    void undoesTheDeletionOfAPrefixWithoutEarlierDeletions() throws Exception {
        put("/app/price", "old");
        for (int i = 0; i < 20; i++) {
            takeAndRelease("/app/lock");
            put("/app/orders/" + i, "order");
        }
        takeAndRelease("/app/unrelated");
        put("/app/price", "new");
        Map<String, String> before = keys("/app/");
        long deletion = fixture.keys.deletePrefix("/app/");
        fixture.awaitArchived(deletion);

        assertThat(undo("/app/"))
                .isEqualTo("revert -c dev --deleted /app/ --revisions " + deletion);
        assertThat(keys("/app/")).isEqualTo(before);
    }

    @Test
    @Order(1)
    void undoesSingleDeletionsWithTheLastValuesAndWithoutTheLock() throws Exception {
        List<String> names = List.of("/shop/a", "/shop/b", "/shop/c");
        for (String name : names) {
            put(name, "old");
        }
        for (String name : names) {
            takeAndRelease("/shop/lock");
            put(name, "new");
            fixture.keys.delete(name);
        }
        fixture.awaitArchived(put("marker", ""));

        assertThat(undo("/shop/")).contains("--exclude /shop/lock");
        assertThat(keys("/shop/"))
                .isEqualTo(Map.of("/shop/a", "new", "/shop/b", "new", "/shop/c", "new"));
    }

    @Test
    @Order(2)
    void revertsOnlyTheDeletionsThatARestoreHasKept() throws Exception {
        put("/kept/a", "value");
        long before = fixture.keys.deletePrefix("/kept/");
        put("/lost/a", "value");
        fixture.awaitArchived(fixture.keys.deletePrefix("/lost/"));
        fixture.quorate.succeed(
                ("restore run -c dev --in-place --confirm dev --to-revision " + before).split(" "));

        assertThat(undo("/lost/")).startsWith("restore keys");
        assertThat(keys("/lost/")).containsOnlyKeys("/lost/a");

        fixture.quorate.succeed("backup", "now", "-c", "dev");
        assertThat(undo("/kept/")).startsWith("revert");
        assertThat(keys("/kept/")).containsOnlyKeys("/kept/a");
        assertThat(undo("/lost/")).startsWith("restore keys");
    }
}
