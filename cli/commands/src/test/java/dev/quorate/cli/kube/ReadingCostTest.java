package dev.quorate.cli.kube;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.wiring.Ports;
import dev.quorate.backup.repository.WrittenRepository;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ForwardingStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.cli.Shell;
import dev.quorate.cli.command.Environment;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;

/// Checks what questions about keys read from the store and write to the scratch directory.
class ReadingCostTest {
    private static final String PADDING = "x".repeat(20_000);
    private static final Pattern DATA = Pattern.compile(".*/log/.*|.*/data\\.zst");

    @TempDir private Path root;
    private WrittenRepository repository;
    private final List<String> downloads = new CopyOnWriteArrayList<>();

    /// Revision 2 has the first snapshot. Each of the six segments after it changes two widgets.
    @BeforeEach
    void write() throws Exception {
        repository = new WrittenRepository(root);
        repository
                .put(key("gear"), widget("gear", 0, "helm"))
                .put(key("cog"), widget("cog", 0, "helm"));
        repository.put(key("bolt"), widget("bolt", 0, "helm"));
        repository.snapshot();
        for (int teeth = 1; teeth <= 6; teeth++) {
            change(teeth);
        }
    }

    private void change(int teeth) throws Exception {
        repository.put(key("gear"), widget("gear", teeth, "script-" + teeth)).commit();
        repository.put(key("cog"), widget("cog", teeth, "kubectl")).commit();
        repository.segment();
    }

    @AfterEach
    void close() {
        repository.close();
    }

    private static String key(String name) {
        return "/registry/example.com/widgets/shop/" + name;
    }

    private static String widget(String name, int teeth, String manager) {
        return """
        {"apiVersion": "example.com/v1", "kind": "Widget", "spec": {"teeth": %d}, "notes": "%s",
         "metadata": {"name": "%s", "managedFields": [
           {"manager": "%s", "operation": "Update", "fieldsV1": {"f:spec": {"f:teeth": {}}}}]}}
        """
                .formatted(teeth, PADDING, name, manager);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "kube get widget/gear",
                "kube get widget/gear --to-revision 7",
                "kube get widget/gear --to-time 2026-01-02T12:00:07.5Z",
                "kube list",
                "kube history widget/gear",
                "kube diff --from-revision 2",
                "kube diff --revisions 6-9",
                "kube diff widget/gear --since 2026-01-02T12:00:05.5Z --until"
                        + " 2026-01-02T12:00:11.5Z",
                "backup log --prefix /registry/"
            })
    void downloadsEachObjectOnceAndLeavesNoFile(String command) throws Exception {
        run(command).expect(0);

        assertThat(downloads).isNotEmpty().doesNotHaveDuplicates();
        try (var files = Files.walk(root.resolve("home"))) {
            assertThat(files.map(Path::toString)).noneMatch(name -> name.contains("snapshot-"));
        }
    }

    @Test
    void comparesPointsOfDifferentSnapshotsWithOneDownloadOfEachObject() throws Exception {
        repository.snapshot();
        change(7);
        change(8);

        var compared = run("kube diff widget/gear --from-revision 5").expect(0);

        assertThat(compared.out())
                .contains(
                        "by script-3, script-4, script-5, script-6, script-7, script-8",
                        "spec.teeth: 2");
        assertThat(downloads).doesNotHaveDuplicates();
    }

    @Test
    void findsAnOldDeletionWithOneDownloadOfEachObject() throws Exception {
        repository.delete(key("bolt")).segment();
        for (int teeth = 7; teeth <= 30; teeth++) {
            change(teeth);
        }

        var found = run("kube get widget/bolt --before-delete " + key("bolt")).expect(0);

        assertThat(found.err()).contains("was deleted at revision 15");
        assertThat(downloads).doesNotHaveDuplicates();
    }

    @Test
    void fetchesNoSegmentAfterThePoint() {
        run("kube get widget/gear --to-revision 5").expect(0);

        assertThat(downloads).filteredOn(name -> name.contains("/log/")).hasSize(2);
    }

    @Test
    void comparesTheFirstWriteOfARangeWithTheOneBeforeIt() {
        var listed = run("kube history widget/gear --from-revision 8").expect(0);

        assertThat(listed.out()).containsPattern("(?m)^9 .*script-4 +spec.teeth: 3 .* 4$");
    }

    /// The values of other objects are dropped, and only their checksums enter the HashKV.
    @ParameterizedTest
    @ValueSource(longs = {2, 9, 14})
    void comparesUnselectedValuesWithTheClustersHash(long compacted) throws Exception {
        repository.sample(compacted, 0);
        change(7);
        assertThat(run("kube get widget/gear").expect(0).out()).contains("teeth: 7");

        repository.sample(compacted, 1);
        change(8);
        var refused = run("kube get widget/gear");

        assertThat(refused.exit()).isNotZero();
        assertThat(refused.out()).doesNotContain("teeth");
        assertThat(refused.err()).contains("HashKV mismatch");
    }

    private Shell.Result run(String command) {
        var shell = new Shell(root.resolve("home"));
        Environment usual = shell.environment();
        Ports ports = usual.ports();
        StoreOpener counting =
                (address, settings) -> new Counting(ports.stores().open(address, settings));
        var environment =
                new Environment(
                        usual.variables(),
                        false,
                        usual.input(),
                        new Ports(
                                ports.connector(),
                                ports.state(),
                                ports.installations(),
                                counting,
                                ports.installer(),
                                ports.restoreTool(),
                                ports.processor(),
                                ports.etcdChecks(),
                                ports.ids()));
        var arguments = new ArrayList<>(List.of(command.split(" ")));
        arguments.addAll(repository.options());
        return Shell.run(environment, arguments.toArray(String[]::new));
    }

    private final class Counting extends ForwardingStore {
        Counting(BackupStore store) {
            super(store);
        }

        /// The listing of the archive reads footers, which for a small segment begin at 0 too.
        @Override
        public InputStream open(ObjectKey key, long offset) throws IOException {
            boolean footer =
                    StackWalker.getInstance()
                            .walk(frames ->
                                    frames.anyMatch(
                                            frame -> frame.getMethodName().contains("Footer")));
            if (DATA.matcher(key.text()).matches() && !footer) {
                downloads.add(key.text());
            }
            return super.open(key, offset);
        }
    }
}
