package dev.quorate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.RemedyRenderer.Access;
import dev.quorate.RemedyStep.Place;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

class RemedyRendererTest {
    private static final RemedyRenderer GIVEN =
            new RemedyRenderer(
                    Place.SERVER_WITHOUT_UNIT,
                    List.of(),
                    _ -> NeededKey.UNENCRYPTED,
                    new Access(
                            List.of("--store", "s3://b"),
                            List.of("--store-time", "T"),
                            List.of("--identity", "my key"),
                            List.of("--trust", "F")),
                    Optional.empty());

    @Test
    void putsTheClusterBeforeTheOptionsAndQuotesEachArgument() {
        Remedy remedy = Subcommand.MEMBER_REPLACE.on("prod").with("a b; rm x\n", "--with", "it's");

        assertThat(remedy.lines())
                .containsExactly(
                        "quorate member replace $'a\\x20b\\x3b\\x20rm\\x20x\\x0a' -c prod --with"
                                + " 'it'\\''s'");
    }

    @Test
    void putsTheVariablesOfTheStateOnceBeforeEachCommandOfQuorate() {
        var renderer = RemedyRenderer.at(Place.SERVER).withVariables(List.of("QUORATE_HOME=/q"));
        Remedy remedy =
                Subcommand.BACKUP_LIST
                        .on("prod")
                        .then(Remedy.rerun("cluster start -c prod"))
                        .then(Remedy.shell("df -h"));

        assertThat(renderer.render(renderer.render(remedy)).lines())
                .containsExactly(
                        "QUORATE_HOME=/q quorate backup list -c prod",
                        "QUORATE_HOME=/q quorate cluster start -c prod",
                        "df -h");
    }

    @Test
    void addsOnlyTheOptionsThatACommandNeeds() {
        Remedy remedy =
                Stream.of(
                                Subcommand.CLUSTER_STATUS,
                                Subcommand.BACKUP_NOW,
                                Subcommand.BACKUP_LIST,
                                Subcommand.DR_DRILL)
                        .map(command -> command.on("c"))
                        .collect(Remedy.inOrder());

        assertThat(GIVEN.render(remedy).lines())
                .containsExactly(
                        "quorate cluster status -c c",
                        "quorate backup now -c c --store s3://b",
                        "quorate backup list -c c --store s3://b --store-time T --trust F",
                        "quorate dr drill -c c --store s3://b --store-time T --identity 'my key'"
                                + " --trust F");
        assertThat(GIVEN.render(GIVEN.render(remedy))).isEqualTo(GIVEN.render(remedy));
    }

    @Test
    void fillsInThePlaceholderOfAnEarlierRenderingAndRemovesTheRepeat() {
        Remedy drill = Subcommand.DR_DRILL.on("c");
        Remedy stored = RemedyRenderer.at(Place.SERVER_WITHOUT_UNIT).encrypted(true).render(drill);

        assertThat(stored.text()).endsWith("--identity FILE");
        assertThat(GIVEN.render(stored.then(drill))).isEqualTo(GIVEN.render(drill));
    }

    @ParameterizedTest
    @CsvSource({
        "SAVED, quorate dr drill -c c",
        "KIT, quorate dr drill -c c --recovery-kit FILE",
        "IDENTITY, quorate dr drill -c c --identity FILE"
    })
    void asksOnlyForAKeyThatIsMissing(NeededKey key, String expected) {
        RemedyRenderer here = RemedyRenderer.at(Place.SERVER_WITH_UNIT).withKey(key);
        Remedy drill = Subcommand.DR_DRILL.on("c");
        Remedy stored = RemedyRenderer.at(Place.SERVER_WITHOUT_UNIT).encrypted(true).render(drill);

        assertThat(here.render(drill).text()).isEqualTo(expected);
        assertThat(here.render(stored).text()).isEqualTo(expected);
        assertThat(here.render(here.render(drill)).text()).isEqualTo(expected);
    }

    @Test
    void savedIdentityReplacesNeitherTheEscrowsNorAKitThatIsToBeTested() {
        RemedyRenderer here = RemedyRenderer.at(Place.SERVER_WITH_UNIT).withKey(NeededKey.SAVED);
        Remedy testKit = Subcommand.DR_DRILL.on("c").withAll(RemedyRenderer.UNKNOWN_KIT);

        assertThat(here.render(Subcommand.BACKUP_EXPORT_FILES.on("c")).text())
                .endsWith("--identity FILE");
        assertThat(here.render(testKit)).isEqualTo(testKit);
    }

    @Test
    void neverSuggestsSudoInAContainer() {
        assertThat(Remedy.repeatAsRoot().lines()).containsExactly("run the same command with sudo");
        assertThat(RemedyRenderer.at(Place.CONTAINER).render(Remedy.repeatAsRoot()))
                .isEqualTo(Remedy.CONTAINER_USER);
    }

    @Test
    void marksAnAlternativeSoThatItsLineStillRuns() {
        Remedy remedy =
                Remedy.shell("mount -a")
                        .or(Subcommand.CLUSTER_DESTROY.on("c").comment("abandon it"))
                        .or(Remedy.check("wait"));

        assertThat(remedy.lines())
                .containsExactly(
                        "mount -a", "quorate cluster destroy -c c  # or abandon it", "or wait");
    }
}
