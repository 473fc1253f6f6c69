package dev.quorate.restore.rescue.read;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/// Tells clusters apart that have the same cluster ID and member IDs.
class BootstrapTest {
    private static final String SERVED =
            "{\"id\":2,\"name\":\"etcd-2\",\"clientURLs\":[\"http://a\"]}";
    private static final String NEVER_SERVED = "{\"id\":2,\"name\":\"etcd-2\"}";
    private static final String ADDED = "{\"id\":2}";

    private final List<StoppedMember> opened = new ArrayList<>();

    @TempDir private Path directory;

    @AfterEach
    void close() {
        opened.forEach(StoppedMember::close);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 100})
    void putsTheSurvivorFirstEvenIfTheEmptyClusterHasMoreWrites(int survivorsFirstIndex)
            throws IOException {
        add("survivor", survivorsFirstIndex, SERVED, "old", 3);
        add("a", 1, NEVER_SERVED, "new", 200);
        add("b", 1, NEVER_SERVED, "new", 199);

        assertThat(groups()).containsExactly("survivor", "a b (started empty)");
    }

    @Test
    void clusterWithoutAWriteHasStartedEmpty() throws IOException {
        add("survivor", 100, SERVED, "old", 3);
        add("a", 1, SERVED, "new", 0);

        assertThat(groups()).containsExactly("survivor", "a (started empty)");
        assertThat(Bootstrap.group(opened).getLast().mayHaveWrites()).isFalse();
    }

    /// A stop hook has removed the survivor from the other cluster's list.
    @Test
    void logsThatNeitherOverlapNorConflictAreNotTakenForOneCluster() throws IOException {
        add("survivor", 100, SERVED, "old", 3);
        add("a", 1, SERVED, "new", 5);

        assertThat(groups()).containsExactly("survivor", "a");
    }

    @Test
    void keepsLaggingAndLaterMembersInTheirCluster() throws IOException {
        add("leader", 1, ADDED, "old", 120);
        add("joined", 100, ADDED, "old", 10);
        add("lagging", 1, ADDED, "old", 5);

        assertThat(groups()).containsExactly("leader joined lagging");
    }

    @Test
    void databaseWithoutALogIsNotContinuedByAnEmptyCluster() throws IOException {
        TestMember survivor = write("survivor", 100, SERVED, "old", 3);
        Files.delete(survivor.logFile());
        opened.add(survivor.open());
        add("a", 1, NEVER_SERVED, "new", 200);

        assertThat(groups()).containsExactly("survivor", "a (started empty)");
    }

    @Test
    void logsFromTheStartProveNothingWhileAnotherVolumeIsUnread() throws IOException {
        add("a", 1, SERVED, "new", 5);
        add("b", 1, SERVED, "new", 5);

        Bootstrap only = Bootstrap.group(opened).getFirst();

        assertThat(only.mayBeRepeated(3)).isTrue();
        assertThat(only.mayBeRepeated(2)).isFalse();
    }

    private void add(String name, long firstIndex, String third, String prefix, int puts)
            throws IOException {
        opened.add(write(name, firstIndex, third, prefix, puts).open());
    }

    /// @param third the entry of another member in the member list
    private TestMember write(String name, long firstIndex, String third, String prefix, int puts)
            throws IOException {
        var member = new TestMember(directory.resolve(name), 1, firstIndex);
        member.database().record("members", "2", third.getBytes(UTF_8));
        for (int i = 1; i <= puts; i++) {
            if (firstIndex + i == 100) {
                member.logElection();
            } else {
                member.logPut(prefix + (firstIndex + i));
            }
        }
        member.write();
        return member;
    }

    private List<String> groups() throws IOException {
        return Bootstrap.group(opened).stream()
                .map(group ->
                        group.members().stream()
                                .map(member -> String.valueOf(member.path().getFileName()))
                                .collect(
                                        Collectors.joining(
                                                " ",
                                                "",
                                                group.startedEmpty() ? " (started empty)" : "")))
                .toList();
    }
}
