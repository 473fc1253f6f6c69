package dev.quorate.backup.capture;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.manager.observe.ClusterView;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;

class SourceSelectorTest {
    private static List<String> order(String... errors) {
        return SourceSelector.order(HealthyClusterView.withErrors(errors), "c").stream()
                .map(seen -> seen.member().label())
                .toList();
    }

    @Test
    void prefersFollowersToLeader() {
        assertThat(order()).containsExactly("c-2", "c-3", "c-1");
    }

    @Test
    void ordersCorruptMemberLast() {
        assertThat(order("memberID:2 alarm:CORRUPT ")).containsExactly("c-3", "c-1", "c-2");
        assertThat(order("alarm:CORRUPT ")).containsExactly("c-2", "c-3", "c-1");
    }

    /// The scheduler uses these codes to defer the job instead of failing it.
    @ParameterizedTest
    @CsvSource({"1, NO_QUORUM", "0, CLUSTER_UNREACHABLE"})
    void refusesWithoutQuorum(int answering, ErrorCode code) {
        var all = HealthyClusterView.withErrors();
        var view = new ClusterView(all.at(), all.membership(), all.hosts().subList(0, answering));

        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() -> SourceSelector.order(view, "c"))
                .satisfies(problem -> assertThat(problem.code()).isEqualTo(code));
    }
}
