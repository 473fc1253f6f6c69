package dev.quorate.backup.kubernetes;

import tools.jackson.databind.JsonNode;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/// A label selector in the syntax of `kubectl -l`.
public final class LabelSelector {
    /// The selector that matches every object.
    public static final LabelSelector ALL = new LabelSelector("", List.of());

    private static final Pattern TERM =
            Pattern.compile(
                    "!\\s*([\\w./-]+)|([\\w./-]+)(?:\\s*(==?|!=)\\s*([\\w.-]*)|\\s+(in|notin)\\s*\\(([\\w.,\\s-]*)\\))?");

    private final String text;
    private final List<Term> terms;

    /// @param values empty for any value
    private record Term(String label, List<String> values, boolean negated) {}

    private LabelSelector(String text, List<Term> terms) {
        this.text = text;
        this.terms = terms;
    }

    /// @throws IllegalArgumentException with a message that shows the valid forms
    public static LabelSelector parse(String text) {
        var terms = new ArrayList<Term>();
        for (var part : text.split(",(?![^(]*\\))", -1)) {
            var term = TERM.matcher(part.strip());
            if (!term.matches()) {
                throw new IllegalArgumentException(
                        "invalid label selector '%s': use KEY, !KEY, KEY=VALUE, KEY!=VALUE, KEY in (A,B) or KEY notin (A,B)"
                                .formatted(text));
            }
            if (term.group(1) != null) {
                terms.add(new Term(term.group(1), List.of(), true));
            } else if (term.group(3) != null) {
                terms.add(
                        new Term(
                                term.group(2), List.of(term.group(4)), term.group(3).equals("!=")));
            } else if (term.group(5) != null) {
                terms.add(
                        new Term(
                                term.group(2),
                                List.of(term.group(6).strip().split("\\s*,\\s*", -1)),
                                term.group(5).equals("notin")));
            } else {
                terms.add(new Term(term.group(2), List.of(), false));
            }
        }
        return new LabelSelector(text, terms);
    }

    /// Returns the selector as it was written; empty for [#ALL].
    public String text() {
        return text;
    }

    public boolean matches(DecodedObject object) {
        return matches(object.json());
    }

    public boolean matches(JsonNode object) {
        var labels = object.path("metadata").path("labels");
        for (var term : terms) {
            var value = labels.path(term.label());
            var present =
                    value.isString()
                            && (term.values().isEmpty()
                                    || term.values().contains(value.asString()));
            if (present == term.negated()) {
                return false;
            }
        }
        return true;
    }
}
