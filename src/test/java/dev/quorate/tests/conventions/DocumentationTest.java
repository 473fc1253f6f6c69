package dev.quorate.tests.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.StableCode;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Checks that the documentation matches the code and the repository layout.
@Tag("convention")
class DocumentationTest {
    private static final Set<String> TOP_LEVEL =
            Set.of(
                    "pom.xml",
                    "etcd-manager",
                    "backup",
                    "restore",
                    "certs",
                    "cli",
                    "src",
                    "docs",
                    "README.md",
                    "LICENSE");

    private static final Pattern LINK = Pattern.compile("\\[[^\\]]*]\\(([^)\\s]+)\\)");
    private static final Pattern INLINE_CODE = Pattern.compile("`([^`\\n]+)`");
    private static final Pattern REPOSITORY_PATH =
            Pattern.compile("(certs|etcd-manager|backup|restore|cli|src|docs|\\.ci)/[\\w./-]*");
    private static final Pattern PACKAGE = Pattern.compile("dev\\.quorate(\\.[a-z]\\w*)+");
    private static final Pattern VARIABLE = Pattern.compile("\\bQUORATE_[A-Z][A-Z_]*[A-Z]\\b");

    private static final Pattern ERROR_CODE_ROW = Pattern.compile("(?m)^\\| `(\\w+)` \\| `?(\\w+)");

    /// The markers are split so that this file does not match.
    private static final Pattern UNFINISHED =
            Pattern.compile("\\b(TO" + "DO|FIX" + "ME|XX" + "X)\\b");

    private final Repository repository = Repository.current();

    @Test
    void indexListsEveryPage() {
        var docs = Repository.current().root().resolve("docs");
        var pages =
                Repository.current().files("docs", ".md").stream()
                        .map(page -> docs.relativize(page).toString())
                        .filter(page ->
                                !page.equals("README.md")
                                        && !page.matches("adr/\\d.*|reference/cli/.*"));

        assertThat(Repository.read(docs.resolve("README.md")))
                .contains(pages.map("](%s)"::formatted).toList());
    }

    @Test
    void relativeLinksResolve() {
        List<String> broken = new ArrayList<>();
        for (Path page : pages()) {
            LINK.matcher(withoutCodeBlocks(Repository.read(page)))
                    .results()
                    .map(link -> link.group(1))
                    .filter(target -> !target.matches("[a-z]+:.*"))
                    .filter(target -> !resolves(page, target))
                    .forEach(target -> broken.add(repository.relative(page) + ": " + target));
        }

        assertThat(broken).isEmpty();
    }

    @Test
    void indexOfDecisionsListsEveryRecord() {
        Stream<String> records =
                repository.files("docs/adr", ".md").stream()
                        .map(file -> file.getFileName().toString())
                        .filter(name -> !name.equals("README.md"));

        assertThat(Repository.read(repository.root().resolve("docs/adr/README.md")))
                .contains(records.map("](%s)"::formatted).toList());
    }

    @Test
    void documentedPathsExist() {
        assertThat(named(REPOSITORY_PATH))
                .isNotEmpty()
                .filteredOn(path ->
                        !path.contains("/target") && !Files.exists(repository.root().resolve(path)))
                .isEmpty();
    }

    @Test
    void documentedPackagesExist() {
        assertThat(repository.sources().stream().map(this::packageOf).distinct())
                .isNotEmpty()
                .containsAll(named(PACKAGE));
    }

    @Test
    void architectureAndTheReadmeOfItsFolderListEveryModule() {
        String architecture = Repository.read(repository.root().resolve("docs/ARCHITECTURE.md"));

        for (String module : Repository.MODULES) {
            Path directory = repository.root().resolve(module);
            assertThat(architecture).contains("| `" + module + "` |");
            assertThat(directory.resolveSibling("README.md"))
                    .content()
                    .contains("| `" + directory.getFileName() + "` |");
        }
    }

    @Test
    void everyPackageSaysWhatItContains() {
        var packages =
                Repository.MODULES.stream()
                        .flatMap(module ->
                                repository.files(module + "/src/main/java", ".java").stream())
                        .map(source -> source.resolveSibling("package-info.java"))
                        .distinct();

        assertThat(packages)
                .isNotEmpty()
                .allSatisfy(file -> assertThat(file).content().startsWith("/// "));
    }

    @Test
    void topLevelContainsOnlyExpectedEntries() throws IOException {
        assertThat(names(repository.root()))
                .filteredOn(name -> !name.startsWith(".") && !name.equals("target"))
                .isSubsetOf(TOP_LEVEL);
        assertThat(names(repository.root().resolve("src"))).containsExactly("test");
    }

    @Test
    void noFileContainsAnUnfinishedWorkMarker() {
        List<Path> texts = texts();

        assertThat(texts)
                .isNotEmpty()
                .filteredOn(file -> UNFINISHED.matcher(Repository.read(file)).find())
                .isEmpty();
    }

    @Test
    void referenceListsEveryExitCode() {
        String reference =
                Repository.read(repository.root().resolve("docs/reference/exit-codes.md"));

        assertThat(Failure.values())
                .filteredOn(failure -> !reference.contains("\n| " + failure.exitCode() + " |"))
                .isEmpty();
    }

    @Test
    void referenceListsExactlyTheErrorCodes() {
        String reference =
                Repository.read(repository.root().resolve("docs/reference/error-codes.md"));

        Stream<String> codes =
                Stream.of(StableCode.values()).map(code -> code + " " + code.failure().exitCode());
        Stream<String> reasons =
                Stream.of(ErrorCode.values()).map(reason -> reason + " " + reason.stable());

        assertThat(
                        ERROR_CODE_ROW
                                .matcher(reference)
                                .results()
                                .map(row -> row.group(1) + " " + row.group(2)))
                .containsExactlyInAnyOrderElementsOf(Stream.concat(codes, reasons).toList());
    }

    @Test
    void referenceListsEveryEnvironmentVariable() {
        String reference =
                Repository.read(repository.root().resolve("docs/reference/environment.md"));
        Set<String> used =
                texts().stream()
                        .filter(file -> !file.toString().endsWith(".md"))
                        .filter(file -> !file.toString().contains("src/test/java"))
                        .flatMap(file -> VARIABLE.matcher(Repository.read(file)).results())
                        .map(MatchResult::group)
                        .collect(Collectors.toSet());

        assertThat(used)
                .isNotEmpty()
                .filteredOn(name -> !reference.contains("`" + name + "`"))
                .isEmpty();
    }

    private boolean resolves(Path page, String target) {
        String[] parts = target.split("#", 2);
        Path file = parts[0].isEmpty() ? page : page.resolveSibling(parts[0]).normalize();
        if (!Files.exists(file)) {
            return false;
        }
        return parts.length == 1 || anchors(Repository.read(file)).contains(parts[1]);
    }

    /// Returns the anchors that GitHub generates for the headings.
    static Set<String> anchors(String text) {
        return withoutCodeBlocks(text)
                .lines()
                .filter(line -> line.matches("#+ .*"))
                .map(line -> line.replaceFirst("#+ +", "").toLowerCase(Locale.ROOT))
                .map(line -> line.replaceAll("[^\\w\\- ]", "").replace(' ', '-'))
                .collect(Collectors.toSet());
    }

    /// Returns the inline code spans of all pages that fully match the pattern.
    private Set<String> named(Pattern form) {
        return pages().stream()
                .flatMap(page ->
                        INLINE_CODE.matcher(withoutCodeBlocks(Repository.read(page))).results())
                .map(code -> code.group(1))
                .filter(code -> form.matcher(code).matches())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private List<Path> pages() {
        return Stream.concat(
                        Stream.concat(Stream.of("."), TOP_LEVEL.stream().sorted())
                                .map(folder ->
                                        repository
                                                .root()
                                                .resolve(folder + "/README.md")
                                                .normalize())
                                .filter(page ->
                                        Files.exists(page) && !page.endsWith("docs/README.md")),
                        repository.files("docs", ".md").stream())
                .toList();
    }

    private String packageOf(Path source) {
        return repository
                .relative(source)
                .replaceFirst(".*src/(?:main|test)/java/(.*)/.*", "$1")
                .replace('/', '.');
    }

    private List<Path> texts() {
        Stream<Path> scripts =
                Stream.of("cli/bin/quorate", "src/test/run", ".ci/run")
                        .map(repository.root()::resolve);
        Stream<Path> poms =
                Stream.concat(Repository.MODULES.stream(), Stream.of(".", "src/test"))
                        .map(module -> repository.root().resolve(module).resolve("pom.xml"));
        return Stream.of(repository.sources().stream(), scripts, poms, pages().stream())
                .flatMap(files -> files)
                .toList();
    }

    private static String withoutCodeBlocks(String text) {
        return text.replaceAll("(?ms)^```.*?^```", "");
    }

    private static List<String> names(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.map(entry -> entry.getFileName().toString()).sorted().toList();
        }
    }
}
