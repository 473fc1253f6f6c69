package dev.quorate.manager.spec.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.ClusterSpec;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.util.Optional;

class SpecDiffTest {
    private static final String KEY =
            "age1zvkyg2lqzraa2lnjvqej32nkuu0ues2s82hzrye869xeexvn73equnujwj";
    private static final String H1 = "{name: h1, address: 192.0.2.1}";
    private static final String H2 = "{name: h2, address: 192.0.2.2}";

    private static ClusterSpec spec(String hosts, String more) {
        var text =
                "{apiVersion: quorate.dev/v1, kind: EtcdCluster, metadata: {name: prod}, spec: {members: 1, hosts: [%s], %s}}"
                        .formatted(hosts, more.replace("KEY", KEY));
        return new SpecReader(Path.of("/store")).read("prod.yaml", text, SpecOrigin.USER).orThrow();
    }

    @Test
    void anotherAzureEndpointNeedsAConfirmationLikeAnotherStore() {
        String backup =
                "backup: {store: 'azure://acme/one', azure: {endpoint: 'https://%s'}, secondary:"
                        + " {store: 'azure://acme/two', azure: {endpoint: 'https://%1$s'}}}";
        ClusterSpec before = spec(H1, backup.formatted("a.example.com"));
        ClusterSpec after = spec(H1, backup.formatted("b.example.com"));

        assertThat(SpecDiff.weakenings(before, after))
                .extracting(SpecDiff.Change::field)
                .containsExactlyInAnyOrder(
                        "backup.azure.endpoint", "backup.secondary.azure.endpoint");
        assertThat(SpecDiff.newReaders(before, after))
                .extracting(SpecDiff.Change::field)
                .containsExactly("backup.secondary.azure.endpoint");
    }

    @Test
    void labelOfAnAdoptedClusterIsAChangeThatWeakensNothing() {
        String text =
                "{apiVersion: quorate.dev/v1, kind: EtcdCluster, metadata: {name: prod, labels:"
                        + " {team: %s}}, spec: {external: {endpoints: ['http://192.0.2.1:2379']}}}";
        var reader = new SpecReader(Path.of("/store"));
        ClusterSpec before = reader.read("", text.formatted("a"), SpecOrigin.USER).orThrow();
        ClusterSpec after = reader.read("", text.formatted("b"), SpecOrigin.USER).orThrow();

        assertThat(SpecDiff.between(before, after))
                .containsExactly(
                        new SpecDiff.Change(
                                "metadata.labels.team", Optional.of("a"), Optional.of("b"), false));
        assertThat(SpecDiff.policiesDiffer(before, after)).isFalse();
    }

    @Test
    void anotherSecondaryStoreWeakensProtection() {
        String backup = "backup: {secondary: {store: 'file:///srv/%s'}}";
        String host = "{name: a, address: 192.0.2.1}";

        assertThat(
                        SpecDiff.weakenings(
                                spec(host, backup.formatted("a")),
                                spec(host, backup.formatted("b"))))
                .extracting(SpecDiff.Change::field)
                .containsExactly("backup.secondary.store");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    backup: {encryption: {recipients: [KEY]}} | ''                            | backup.encryption.recipients
                    backup: {escrow: {recipients: [KEY]}}     | ''                            | backup.escrow.recipients
                    '' | backup: {snapshots: {enabled: false}}                                | backup.snapshots.enabled
                    '' | backup: {archive: {enabled: false}}                                  | backup.archive.enabled
                    '' | backup: {verification: {enabled: false}}                             | backup.verification.enabled
                    '' | backup: {snapshots: {cron: "0 9-17 * * *"}}                          | backup.snapshots.cron
                    '' | backup: {archive: {flushEvery: 5m}}                                  | backup.archive.flushEvery
                    '' | backup: {retention: {keep: 1}}                                       | backup.retention.keep
                    '' | backup: {retention: {window: 1d}}                                    | backup.retention.window
                    '' | replacement: {automatic: false}                                      | replacement.automatic
                    objectives: {rpo: 1m}                     | objectives: {rpo: 2m}         | objectives.rpo
                    objectives: {rto: 1m}                     | ''                            | objectives.rto
                    drills: {cron: "0 3 * * *"}               | ''                            | drills.cron
                    """)
    void marksAChangeThatWeakensProtectionButNotItsReverse(
            String strong, String weak, String field) {
        assertThat(SpecDiff.between(spec(H1, strong), spec(H1, weak)))
                .filteredOn(SpecDiff.Change::weakens)
                .extracting(SpecDiff.Change::field)
                .containsExactly(field);
        assertThat(SpecDiff.between(spec(H1, weak), spec(H1, strong)))
                .isNotEmpty()
                .noneMatch(SpecDiff.Change::weakens);
    }

    @Test
    void printsOneLinePerField() {
        var before = spec(H1, "etcd: {quota: 2GiB}, tls: {extraNames: [a.example, b.example]}");
        var after = spec(H1.replace("}", ", zone: a}") + ", " + H2, "etcd: {quota: 4GiB}");

        assertThat(SpecDiff.between(before, after))
                .map(Object::toString)
                .containsExactlyInAnyOrder(
                        "~ etcd.quota: 2GiB -> 4GiB",
                        "- tls.extraNames: a.example, b.example",
                        "+ hosts[h1].zone: a",
                        "+ hosts[h2]: https://192.0.2.2:2379");
        assertThat(SpecDiff.between(before, before)).isEmpty();
    }

    @Test
    void reportsReorderedHosts() {
        assertThat(SpecDiff.between(spec(H1 + ", " + H2, ""), spec(H2 + ", " + H1, "")))
                .map(Object::toString)
                .containsExactly("~ hosts (order): h1, h2 -> h2, h1");
    }
}
