package dev.quorate.backup.store.s3;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Splits a file of AWS profiles into sections, as the AWS CLI does with Python's `configparser`.
/// No error repeats a line, which may have a secret.
final class AwsProfileParser {
    private static final Pattern SECTION = Pattern.compile("(?s)\\[([^]]+)].*");
    private static final Pattern SETTING = Pattern.compile("(?s)([^=:]+)[=:](.*)");

    private final Path file;
    private final Map<String, Map<String, String>> sections = new LinkedHashMap<>();
    private Map<String, String> section = new LinkedHashMap<>();

    /// The setting that a line with more indentation continues, or empty.
    private String name = "";

    private int nameIndent;
    private int lineNumber;

    private AwsProfileParser(Path file) {
        this.file = file;
    }

    /// Returns the settings by section, with their names in lower case. The value of a subsection,
    /// such as `s3`, has a line break before each of its settings.
    ///
    /// @throws OperatorException if a line is invalid or ambiguous
    static Map<String, Map<String, String>> parse(Path file, String text) {
        var parser = new AwsProfileParser(file);
        text.lines().forEach(parser::read);
        return parser.sections;
    }

    private void read(String typed) {
        lineNumber++;
        // Python takes a no-break space for white space, and Java does not.
        String spaced = typed.replace('\u00A0', ' ');
        String line = spaced.strip();
        if (line.isEmpty() || line.startsWith("#") || line.startsWith(";")) {
            return;
        }
        int indent = spaced.length() - spaced.stripLeading().length();
        Matcher header = SECTION.matcher(line);
        if (!name.isEmpty() && indent > nameIndent) {
            continueValue(line);
        } else if (header.matches()) {
            section = sections.computeIfAbsent(header.group(1).strip(), _ -> new LinkedHashMap<>());
            name = "";
        } else {
            addSetting(line);
            nameIndent = indent;
        }
    }

    private void addSetting(String line) {
        Matcher setting = SETTING.matcher(line);
        if (!setting.matches()) {
            throw invalid("is neither a [section] nor NAME = VALUE");
        }
        if (sections.isEmpty()) {
            throw invalid("comes before the first section, such as [default]");
        }
        name = setting.group(1).strip().toLowerCase(Locale.ROOT);
        String value = setting.group(2).strip();
        String earlier = section.put(name, value);
        if (earlier != null && !earlier.equals(value)) {
            throw invalid("repeats a setting of its section with another value");
        }
    }

    private void continueValue(String line) {
        String value = section.getOrDefault(name, "");
        if (value.isEmpty() || value.startsWith("\n")) {
            if (line.indexOf('=') < 1) {
                throw invalid("is indented under a name without a value, but is not NAME = VALUE");
            }
            section.put(name, value + "\n" + line);
        } else if (line.matches("(?s)\\w+\\s*(=(?!=|$)|:(?!//)).*")
                && !name.equals("credential_process")) {
            // The CLI would add this line to the value, and an error could then print a secret.
            throw invalid(
                    "is indented more than the setting before it, and so continues its value");
        } else {
            section.put(name, value + " " + line);
        }
    }

    private OperatorException invalid(String problem) {
        return ErrorCode.CONFIG_INVALID.error(
                "cannot read the AWS profiles: line %d of %s %s"
                        .formatted(lineNumber, file, problem),
                "Nothing was read or written.",
                Remedy.check("correct line %d of %s".formatted(lineNumber, file)));
    }
}
