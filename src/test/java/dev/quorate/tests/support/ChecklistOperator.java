package dev.quorate.tests.support;

import static org.assertj.core.api.Assertions.assertThat;

import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Takes the steps that `doctor -c prod` prints for a note, and knows only its placeholders.
public final class ChecklistOperator {
    private static final Pattern EDIT = Pattern.compile("in (\\S+), (set|add to) (\\S+): (.+)");

    private final Quorate quorate;
    private final Path directory;
    private final Map<String, String> placeholders;
    private final Predicate<String> special;

    /// @param directory stands for the working directory
    /// @param special takes a step that needs another program, and returns whether it has
    public ChecklistOperator(
            Quorate quorate,
            Path directory,
            Map<String, String> placeholders,
            Predicate<String> special) {
        this.quorate = quorate;
        this.directory = directory;
        this.placeholders = placeholders;
        this.special = special;
    }

    /// Returns the steps of each note, in order.
    public SequencedMap<String, List<String>> notes() {
        var notes = new LinkedHashMap<String, List<String>>();
        JsonNode checklist =
                quorate.run("doctor", "-c", "prod", "-o", "json").json().required("checklist");
        for (JsonNode item : checklist) {
            String verdict = item.path("verdict").asString();
            assertThat(verdict).isIn("ok", "note");
            if (verdict.equals("note")) {
                notes.put(
                        item.path("check").asString(),
                        item.path("remedy").findValuesAsString("text"));
            }
        }
        return notes;
    }

    /// Takes the steps of a note, and asserts that they remove it.
    public void follow(String check) throws Exception {
        List<String> steps = notes().getOrDefault(check, List.of());
        assertThat(steps).as(check).isNotEmpty();
        for (String step : steps) {
            String line = step;
            for (Map.Entry<String, String> placeholder : placeholders.entrySet()) {
                line = line.replace(placeholder.getKey(), placeholder.getValue());
            }
            take(line.replaceAll(" (prod\\.\\w[\\w.]*)", " " + directory + "/$1"));
        }
        assertThat(notes()).as("after %s", steps).doesNotContainKey(check);
    }

    private void take(String line) throws Exception {
        if (special.test(line)) {
            return;
        }

        Matcher edit = EDIT.matcher(line);
        if (edit.matches()) {
            edit(Path.of(edit.group(1)), edit.group(2), edit.group(3), edit.group(4));
        } else if (line.startsWith("quorate ")) {
            quorate.succeed((line + confirmation(line)).substring("quorate ".length()).split(" "));
        } else {
            assertThat(new ProcessBuilder("sh", "-c", line).start().waitFor()).as(line).isZero();
        }
    }

    private static String confirmation(String command) {
        if (command.startsWith("quorate cluster apply ")) {
            return " --confirm prod";
        }
        return command.matches("quorate (host trust|backup schedule resume) .*") ? " --yes" : "";
    }

    @SuppressWarnings("unchecked")
    private static void edit(Path file, String action, String field, String value)
            throws IOException {
        var load = new Load(LoadSettings.builder().build());
        var root =
                (Map<String, Object>)
                        load.loadFromString(Files.exists(file) ? Files.readString(file) : "{}");
        List<String> keys = List.of(field.split("\\."));
        Map<String, Object> parent = root;
        for (String key : keys.subList(0, keys.size() - 1)) {
            parent = (Map<String, Object>) parent.computeIfAbsent(key, _ -> new LinkedHashMap<>());
        }
        if (action.equals("set")) {
            parent.put(keys.getLast(), load.loadFromString(value));
        } else {
            ((List<Object>) Objects.requireNonNull(parent.get(keys.getLast())))
                    .add(load.loadFromString(value));
        }
        Files.writeString(file, JsonMapper.shared().writeValueAsString(root));
    }
}
