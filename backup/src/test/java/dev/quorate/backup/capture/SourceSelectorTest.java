package dev.quorate.backup.capture;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.OperatorException;
import dev.quorate.manager.observe.ClusterView;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;

class SourceSelectorTest {
    private static List<String> order(String... errors) {
        return SourceSelector.order(ServingMembers.telling(errors), "c").stream()
                .map(seen -> seen.member().label())
                .toList();
    }

    @Test
    void followersComeBeforeTheLeader() {
        assertThat(order()).containsExactly("c-2", "c-3", "c-1");
    }

    @Test
    void aMemberWithDamagedDataComesLast() {
        assertThat(order("memberID:2 alarm:CORRUPT ")).containsExactly("c-3", "c-1", "c-2");
        assertThat(order("alarm:CORRUPT ")).containsExactly("c-2", "c-3", "c-1");
    }

    /// By these codes a schedule knows that it has to wait, and has not failed.
    @ParameterizedTest
    @CsvSource({"1, NO_QUORUM", "0, CLUSTER_UNREACHABLE"})
    void withoutAQuorumNoneIsAsked(int answering, String code) {
        var all = ServingMembers.telling();
        var view = new ClusterView(all.at(), all.membership(), all.hosts().subList(0, answering));

        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() -> SourceSelector.order(view, "c"))
                .satisfies(problem -> assertThat(problem.code()).isEqualTo(code));
    }
}
