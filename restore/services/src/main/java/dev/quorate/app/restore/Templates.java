package dev.quorate.app.restore;

import gg.jte.ContentType;
import gg.jte.TemplateEngine;
import gg.jte.output.StringOutput;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Renders the Markdown templates in a module's `src/main/jte`.
public final class Templates {
    /// The templates of the runbook and of the procedures that errors print.
    static final Templates RUNBOOK = new Templates(Templates.class);

    private final TemplateEngine engine;

    /// @param neighbor a class in the package into which the module's templates are compiled
    public Templates(Class<?> neighbor) {
        engine =
                TemplateEngine.createPrecompiled(
                        null,
                        ContentType.Plain,
                        neighbor.getClassLoader(),
                        neighbor.getPackageName());
    }

    /// Puts one empty line between blocks, because jte drops those next to a control structure. A
    /// paragraph is one line.
    public List<String> lines(String template, Map<String, Object> parameters) {
        var output = new StringOutput();
        engine.render(template + ".jte", parameters, output);
        var source = output.toString().lines().filter(line -> !line.isEmpty()).toList();
        var lines = new ArrayList<String>();
        var code = false;
        for (var i = 0; i < source.size(); i++) {
            var line = source.get(i);
            var header = i + 1 < source.size() && source.get(i + 1).startsWith("|---");
            if (i > 0 && !code && (header || !line.startsWith("|"))) {
                lines.add("");
            }
            lines.add(line);
            code ^= line.startsWith("```");
        }
        return lines;
    }
}
