package dev.quorate.tests.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.source.tree.ConditionalExpressionTree;
import com.sun.source.tree.StatementTree;
import com.sun.source.tree.Tree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreePathScanner;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

import javax.tools.ToolProvider;

/// Checks that a condition in the main code is an `if` or a `switch`.
@Tag("convention")
class ConditionalStyleTest {
    private static final Pattern FILTER_AS_IF = Pattern.compile("\\.filter\\(\\s*_\\s*->");

    private final List<Path> sources =
            Repository.current().sources().stream()
                    .filter(file -> file.toString().contains("/src/main/"))
                    .toList();

    @Test
    void noFilterIgnoresItsArgument() {
        assertThat(sources)
                .isNotEmpty()
                .filteredOn(file -> FILTER_AS_IF.matcher(Repository.read(file)).find())
                .isEmpty();
    }

    @Test
    void noConditionalExpressionContainsAnother(@TempDir Path directory) throws IOException {
        Path planted =
                Files.writeString(
                        directory.resolve("A.java"), "class A { int a = b ? 1 : f(c ? 2 : 3); }");

        assertThat(nested(List.of(planted))).hasSize(1);
        assertThat(nested(sources)).isEmpty();
    }

    private static List<String> nested(List<Path> files) throws IOException {
        var found = new ArrayList<String>();
        var scanner =
                new TreePathScanner<@Nullable Void, String>() {
                    @Override
                    public @Nullable Void visitConditionalExpression(
                            ConditionalExpressionTree inner, String file) {
                        for (Tree outer : getCurrentPath().getParentPath()) {
                            if (outer instanceof StatementTree) {
                                break;
                            }
                            if (outer instanceof ConditionalExpressionTree) {
                                found.add(file + ": " + inner);
                            }
                        }
                        return super.visitConditionalExpression(inner, file);
                    }
                };
        var compiler = ToolProvider.getSystemJavaCompiler();
        try (var manager = compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8)) {
            var task =
                    (JavacTask)
                            compiler.getTask(
                                    null,
                                    manager,
                                    null,
                                    List.of("-proc:none"),
                                    null,
                                    manager.getJavaFileObjectsFromPaths(files));
            task.parse().forEach(unit -> scanner.scan(unit, unit.getSourceFile().getName()));
        }
        return found;
    }
}
