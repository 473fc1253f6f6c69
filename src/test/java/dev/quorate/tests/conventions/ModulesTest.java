package dev.quorate.tests.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Checkout;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;

/// Checks the dependencies that the modules declare. Maven checks that their code uses no others.
@Tag("convention")
class ModulesTest {
    private static final List<String> FOLDERS =
            List.of("certs", "etcd-manager", "backup", "restore", "cli");

    /// Matches a dependency on a module that is not only for tests.
    private static final Pattern DEPENDENCY =
            Pattern.compile(
                    "<artifactId>quorate-([a-z0-9-]+)</artifactId>\\s*(<scope>runtime</scope>\\s*)?</dependency>");

    private final Repository repository = Repository.current();

    @Test
    void topLevelFoldersContainOnlyModulesAndNoModuleContainsAnother() {
        assertThat(
                        FOLDERS.stream()
                                .flatMap(folder -> repository.files(folder, "pom.xml").stream())
                                .map(repository::relative)
                                .filter(file -> !file.contains("/target/")))
                .allMatch(file -> file.matches("[^/]+/[^/]+/pom.xml"))
                .containsExactlyInAnyOrderElementsOf(
                        Repository.MODULES.stream().map(module -> module + "/pom.xml").toList());
    }

    @Test
    void foldersDependOnEachOtherInOneDirection() {
        assertThat(Repository.MODULES)
                .isSortedAccordingTo(
                        Comparator.comparing(module -> FOLDERS.indexOf(module.split("/")[0])));
        for (String module : Repository.MODULES) {
            List<String> earlier =
                    Repository.MODULES.subList(0, Repository.MODULES.indexOf(module));
            assertThat(earlier)
                    .as("the modules before " + module)
                    .containsAll(dependenciesOf(module));
        }
    }

    @Test
    void enginesUseNoServices() {
        assertThat(Repository.MODULES)
                .filteredOn(module -> module.endsWith("/core"))
                .hasSize(3)
                .flatMap(this::dependenciesOf)
                .isNotEmpty()
                .noneMatch(module -> module.endsWith("/services"));
    }

    /// `backup export-files --to-node` prepares a kubeadm node that is in no cluster yet.
    @ParameterizedTest
    @CsvSource({
        "backup/s3, cli/dist",
        "backup/azure, cli/dist",
        "restore/statefulset, cli/dist",
        "restore/nodes, cli/commands cli/dist"
    })
    void onlyTheDistributionDependsOnAPlugIn(String plugIn, String users) {
        assertThat(Repository.MODULES)
                .filteredOn(module -> dependenciesOf(module).contains(plugIn))
                .containsExactly(users.split(" "));
    }

    @Test
    void eachServiceLivesBesideItsEngine() {
        assertThat(Checkout.source("app/cluster/ChangeService"))
                .startsWith(Checkout.file("etcd-manager"));
        assertThat(Checkout.source("app/backup/BackupService")).startsWith(Checkout.file("backup"));
        assertThat(Checkout.source("app/recovery/InPlacePlanner"))
                .startsWith(Checkout.file("restore"));
    }

    /// Returns the modules that the main code of a module depends on.
    private List<String> dependenciesOf(String module) {
        String pom = Repository.read(Checkout.file(module + "/pom.xml"));
        List<String> artifacts =
                DEPENDENCY.matcher(pom).results().map(match -> match.group(1)).toList();
        return Repository.MODULES.stream()
                .filter(other -> artifacts.contains(other.replace('/', '-')))
                .toList();
    }
}
