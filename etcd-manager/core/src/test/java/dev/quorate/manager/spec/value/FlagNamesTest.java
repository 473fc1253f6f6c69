package dev.quorate.manager.spec.value;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.codec.SpecOrigin;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.codec.SpecResult;
import dev.quorate.manager.spec.codec.SpecText;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Set;

class FlagNamesTest {
    private static final FlagNames ETCD_3_6 =
            new FlagNames(
                    EtcdVersion.parse("3.6.18"),
                    Set.of(
                            "heartbeat-interval",
                            "election-timeout",
                            "snapshot-count",
                            "compact-hash-check-time",
                            "auto-compaction-mode",
                            "auto-compaction-retention",
                            "max-request-bytes"));

    @Test
    void acceptsKnownFlags() {
        assertThat(problems("snapshot-count: 10000")).isEmpty();
    }

    @Test
    void reportsUnknownFlagWithPositionVersionAndSuggestion() {
        assertThat(problems("snapshot-cuont: 10000"))
                .containsExactly(
                        "16:7: spec.etcd.flags.snapshot-cuont: etcd 3.6.18 has no flag"
                                + " snapshot-cuont; did you mean snapshot-count?");
    }

    @Test
    void suggestsAllCloseMatches() {
        assertThat(problems("auto-compaction-mod: 1").getFirst())
                .endsWith("did you mean auto-compaction-mode?");
        assertThat(new DidYouMean("abcdefgx").closest(Set.of("abcdefgz", "abcdefgy", "other"), 3))
                .containsExactly("abcdefgy", "abcdefgz");
    }

    @Test
    void suggestsFlagWithoutExperimentalPrefix() {
        assertThat(problems("experimental-compact-hash-check-time: 1m").getFirst())
                .endsWith("; in etcd 3.6.18 the flag is named compact-hash-check-time");
    }

    @Test
    void refersToHelpWithoutCloseMatch() {
        assertThat(problems("enable-v2: true").getFirst())
                .endsWith(
                        "etcd 3.6.18 has no flag enable-v2; remove the flag, or check the --help of"
                                + " etcd 3.6.18 (quorate etcd list shows its path)");
    }

    @Test
    void reportsAllUnknownFlags() {
        assertThat(problems("wal-segments: 1\n      raft-mode: 2")).hasSize(2);
    }

    @Test
    void rejectsVersionThatChangedAfterFlagsWereListed() {
        var text = spec("snapshot-count: 1").with("3.6.18", "3.5.37");

        assertThat(problems(text))
                .containsExactly(
                        "6:12: spec.version: changed from 3.6.18 to 3.5.37 while the file was being"
                                + " read; run the command again");
    }

    @Test
    void skipsCheckWithoutFlagList() {
        assertThat(spec("no-such-flag: 1").problems()).isEmpty();
    }

    private static SpecText spec(String flags) {
        return new SpecText(
                """
                apiVersion: quorate.dev/v1
                kind: EtcdCluster
                metadata:
                  name: dev
                spec:
                  version: 3.6.18
                  members: 1
                  hosts:
                    - name: here
                      local: true
                      dataDir: /srv/etcd
                  etcd:
                    quota: 8GiB
                    flags:
                      heartbeat-interval: 100ms
                      FLAGS
                """
                        .replace("FLAGS", flags));
    }

    private static List<String> problems(String flags) {
        return problems(spec(flags));
    }

    private static List<String> problems(SpecText text) {
        var reader = new SpecReader(SpecText.DEFAULT_STORE).withKnownFlags(ETCD_3_6);
        return switch (reader.read("spec.yaml", text.text(), SpecOrigin.USER)) {
            case SpecResult.Valid(var _) -> List.of();
            case SpecResult.Invalid invalid ->
                    invalid.problems().stream()
                            .map(problem -> problem.toString().substring("spec.yaml:".length()))
                            .toList();
        };
    }
}
