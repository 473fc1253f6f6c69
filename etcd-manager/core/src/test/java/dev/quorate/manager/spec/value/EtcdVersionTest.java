package dev.quorate.manager.spec.value;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.Map;
import java.util.stream.Stream;

class EtcdVersionTest {
    @ParameterizedTest
    @ValueSource(strings = {"3.4.23", "3.5.37", "3.6.18", "3.7.0", "3.7.12"})
    void roundTripsSupportedVersions(String text) {
        assertThat(EtcdVersion.parse(text)).hasToString(text);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "3.5       | '3.5' is not an etcd version: use all three numbers, for example"
                        + " 3.5.37",
                "v3.6.14   | 'v3.6.14' is not an etcd version: remove the v and use 3.6.14",
                "latest    | 'latest' is not an etcd version: use three numbers, for example"
                        + " 3.6.18",
                "3.6.14-rc | only released versions are supported, for example 3.6.18",
                "3.7.0+x   | only released versions are supported, for example 3.7.5",
                "3.99.0    | etcd 3.99.0 is not supported: use 3.4.23 to 3.7.x, for example 3.6.18",
                "3.4.22    | etcd 3.4.22 is not supported: use 3.4.23 to 3.7.x, for example 3.4.45",
                "4.6.0     | etcd 4.6.0 is not supported",
                "2.7.0     | etcd 2.7.0 is not supported",
            })
    void rejectsUnsupportedVersionsWithSuggestion(String text, String message) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> EtcdVersion.parse(text))
                .withMessageContaining(message);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                " 3.6.18",
                "3.6.18 ",
                "3.6.18\n",
                "03.6.18",
                "3.06.16",
                "3.6.-1",
                "3.6.1.2",
                "3.6.999999999999",
                "3,6,16",
                "vv3.6.1",
                "٣.٦.١"
            })
    void rejectsMalformedVersions(String text) {
        assertThatIllegalArgumentException().isThrownBy(() -> EtcdVersion.parse(text));
    }

    @Test
    void parsesReportedVersionsEvenIfUnsupported() {
        assertThat(EtcdVersion.reported("3.4.0")).contains(new EtcdVersion(3, 4, 0));
        assertThat(EtcdVersion.reported("3.8.0-rc.1")).contains(new EtcdVersion(3, 8, 0));
        assertThat(EtcdVersion.reported("v3.5.21-k3s1")).contains(new EtcdVersion(3, 5, 21));
        assertThat(EtcdVersion.reported("4.0.1.el9")).contains(new EtcdVersion(4, 0, 1));
        assertThat(EtcdVersion.reported("not_decided")).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "acknowledged write in a crash, 3.4.20, 3.4.21",
        "inconsistent data, 3.5.2, 3.5.3",
        "miss a deletion, 3.4.33, 3.4.34",
        "miss a deletion, 3.5.15, 3.5.16",
        "while a member receives a snapshot, 3.4.37, 3.4.38",
        "while a member receives a snapshot, 3.5.22, 3.5.23",
        "while a member receives a snapshot, 3.6.4, 3.6.5",
        "has just received, 3.5.34, 3.5.35",
        "has just received, 3.6.14, 3.6.15",
        "has just received, 3.7.1, 3.7.2",
        "--force-new-cluster, 3.5.35, 3.5.36",
        "--force-new-cluster, 3.6.16, 3.6.17",
        "--force-new-cluster, 3.7.3, 3.7.4",
        "after a defragmentation, 3.5.36, 3.5.37",
        "after a defragmentation, 3.6.17, 3.6.18",
        "after a defragmentation, 3.7.4, 3.7.5",
        "turns off authorization, 3.5.35, 3.5.36",
        "roles do not allow, 3.4.43, 3.4.44",
        "roles do not allow, 3.5.36, 3.5.37",
        "roles do not allow, 3.6.17, 3.6.18",
        "roles do not allow, 3.7.4, 3.7.5"
    })
    void listsADefectUntilTheReleaseThatFixesIt(String defect, String affected, String fixed) {
        assertThat(EtcdVersion.reported(affected).orElseThrow().defects())
                .filteredOn(text -> text.contains(defect))
                .singleElement()
                .asString()
                .endsWith("(fixed in %s)".formatted(fixed));
        assertThat(EtcdVersion.reported(fixed).orElseThrow().defects())
                .noneMatch(text -> text.contains(defect));
    }

    @Test
    void defaultIsThePinnedPatchOfItsMinorVersion() {
        assertThat(EtcdVersion.DEFAULT.pinnedPatch()).isEqualTo(EtcdVersion.DEFAULT);
        assertThat(EtcdVersion.knownLines())
                .map(EtcdVersion::ofLine)
                .allMatch(pinned -> pinned.supported() && pinned.defects().isEmpty());
    }

    @ParameterizedTest
    @CsvSource({"3.8.0", "3.10.2", "4.0.1"})
    void treatsALaterMinorVersionLikeTheNewestKnownOne(String text) {
        EtcdVersion later = EtcdVersion.reported(text).orElseThrow();

        assertThat(later.known()).isFalse();
        assertThat(later.supported()).isFalse();
        assertThat(later.canBeBackedUp()).isTrue();
        assertThat(later.readsSnapFiles()).isFalse();
        assertThat(later.recordsStorageVersion()).isTrue();
        assertThat(later.runnable()).isEqualTo(later);
        assertThat(later.newestKnownPatch()).isEqualTo(later);
        assertThat(EtcdVersion.ofLine(later.line()).sameLineAs(later)).isTrue();
        assertThat(EtcdVersion.parse("3.7.5").needsV2CheckToReach(later, Map.of())).isFalse();
    }

    @Test
    void comparesNumerically() {
        assertThat(
                        Stream.of("3.6.18", "3.5.37", "3.6.9", "3.4.23")
                                .map(EtcdVersion::parse)
                                .sorted())
                .map(EtcdVersion::toString)
                .containsExactly("3.4.23", "3.5.37", "3.6.9", "3.6.18");
    }

    @ParameterizedTest
    @CsvSource({
        "3.4.45, false",
        "3.5.29, false",
        "3.5.30, true",
        "3.6.10, false",
        "3.6.11, true",
        "3.7.0, true"
    })
    void identifiesVersionsThatAddLearnerWhileVoterIsDown(String version, boolean expected) {
        assertThat(EtcdVersion.parse(version).addsLearnerWithAVoterDown()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "3.4.26, false",
        "3.4.27, true",
        "3.5.9, false",
        "3.5.10, true",
        "3.6.0, true",
        "3.7.0, true"
    })
    void identifiesVersionsThatHashAtCompactionRevision(String version, boolean expected) {
        assertThat(EtcdVersion.parse(version).hashesAtCompactRevision()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"3.4.45, false", "3.5.0, true", "3.7.5, true"})
    void identifiesFeaturesAddedIn35(String version, boolean expected) {
        assertThat(EtcdVersion.parse(version).restoresWithEtcdutl()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "3.5.0, inconsistent data",
        "3.5.2, inconsistent data",
        "3.5.3, lose an acknowledged write",
        "3.5.5, loses users and roles"
    })
    void explainsWhyVersionIsUnsafe(String version, String reason) {
        assertThat(EtcdVersion.parse(version).dataLossBug())
                .hasValueSatisfying(text -> assertThat(text).contains(reason));
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.4.23", "3.5.6", "3.5.37", "3.6.0", "3.6.18", "3.7.5"})
    void acceptsVersionsWithoutKnownDataLossBugs(String version) {
        assertThat(EtcdVersion.parse(version).dataLossBug()).isEmpty();
    }
}
