package dev.quorate.restore.adopted;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;

class RestartTimingTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "ETCD_NAME=a | 3 | 8",
                "ETCD_ELECTION_TIMEOUT=soon | 3 | 8",
                "ETCD_ELECTION_TIMEOUT=5000 | 3 | 20",
                "ETCD_ELECTION_TIMEOUT=5000 ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK=True | 3 | 50",
                "ETCD_ELECTION_TIMEOUT=5000 ETCD_FEATURE_GATES=A=false,InitialCorruptCheck=true | 3"
                        + " | 50",
                "--feature-gates=InitialCorruptCheck=false,A=true | 3 | 8",
                "--feature-gates=InitialCorruptCheck=true | 5 | 36",
                "--experimental-initial-corrupt-check | 1 | 7"
            })
    void followsTheElectionTimeoutAndTheCorruptionCheck(
            String settings, int members, long seconds) {
        var variables = new UnitVariables();
        List<String> words = UnitVariables.words(settings);
        words.forEach(variables::assign);
        List<String> flags = words.stream().filter(ServerSettings::isFlag).toList();

        RestartTiming timing = RestartTiming.of(ServerSettings.of(variables.ofEtcd(), flags));

        assertThat(timing.expectedWait(members)).hasSeconds(seconds);
    }
}
