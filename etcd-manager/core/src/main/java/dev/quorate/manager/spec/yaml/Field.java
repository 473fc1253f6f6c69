package dev.quorate.manager.spec.yaml;

import dev.quorate.OperatorException;
import dev.quorate.manager.spec.value.InvalidValueException;
import dev.quorate.manager.spec.yaml.YamlNode.Mapping;
import dev.quorate.manager.spec.yaml.YamlNode.Rejected;
import dev.quorate.manager.spec.yaml.YamlNode.Scalar;
import dev.quorate.manager.spec.yaml.YamlNode.Sequence;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// One key of a spec and its value. Problems are reported with their position, and an invalid value
/// reads as empty.
public final class Field {
    private final ProblemCollector problems;
    private final String path;
    private final Scalar key;
    private final YamlNode value;

    /// Parses and validates a value.
    public interface Rule<T> {
        /// @throws InvalidValueException with the problem and a remedy
        /// @throws OperatorException with the problem and a remedy
        /// @throws IllegalArgumentException with the problem only
        T read(Scalar value);
    }

    Field(ProblemCollector problems, String path, Scalar key, YamlNode value) {
        this.problems = problems;
        this.path = path;
        this.key = key;
        this.value = value;
    }

    /// Returns a field that is in no file, such as a default value.
    public static Field of(String text) {
        var scalar = new Scalar(Position.WHOLE_FILE, text, true);
        return new Field(new ProblemCollector(""), "", scalar, scalar);
    }

    public String name() {
        return key.text();
    }

    public void refuse(String message, String remedy) {
        problems.add(value.at(), path, message, remedy);
    }

    public void refuseKey(String message, String remedy) {
        problems.add(key.at(), path, message, remedy);
    }

    /// @param remedy the remedy to report if `rule` gives none
    public <T> Optional<T> read(Rule<T> rule, String remedy) {
        return switch (value) {
            case Scalar scalar -> read(scalar, rule, remedy);
            case Mapping mapping -> refused("expected a single value, found a mapping", remedy);
            case Sequence list -> refused("expected a single value, found a list", remedy);
            case Rejected refused -> Optional.empty();
        };
    }

    Optional<Section> section(SectionSchema part) {
        return switch (value) {
            case Mapping mapping ->
                    Optional.of(Section.of(problems, path, key.at(), mapping, part));
            case Scalar scalar when scalar.isNull() -> refused("has no value", part.keysRemedy());
            case Scalar scalar ->
                    refused("expected a mapping, found a single value", part.keysRemedy());
            case Sequence list -> refused("expected a mapping, found a list", part.keysRemedy());
            case Rejected refused -> Optional.empty();
        };
    }

    /// Returns the mappings in a list, or empty if the value is not a list. Other items are
    /// reported and skipped.
    Optional<List<Section>> sections(SectionSchema part, String remedy) {
        if (value instanceof Rejected) {
            return Optional.empty();
        }
        if (!(value instanceof Sequence list) || list.items().isEmpty()) {
            return refused("expected a non-empty list", remedy);
        }
        var sections = new ArrayList<Section>();
        for (var i = 0; i < list.items().size(); i++) {
            var item = list.items().get(i);
            var itemPath = path + "[" + i + "]";
            if (item instanceof Mapping mapping) {
                sections.add(Section.of(problems, itemPath, item.at(), mapping, part));
            } else if (!(item instanceof Rejected)) {
                problems.add(item.at(), itemPath, "expected a mapping", part.keysRemedy());
            }
        }
        return Optional.of(sections);
    }

    /// Returns the values in a list, or empty if the value is not a list. Invalid items are
    /// reported and skipped.
    public <T> Optional<List<T>> list(Rule<T> rule, String remedy) {
        if (value instanceof Rejected) {
            return Optional.empty();
        }
        if (!(value instanceof Sequence sequence) || sequence.items().isEmpty()) {
            return refused("expected a non-empty list", remedy);
        }
        var items = new ArrayList<T>();
        for (var i = 0; i < sequence.items().size(); i++) {
            new Field(problems, path + "[" + i + "]", key, sequence.items().get(i))
                    .read(rule, remedy)
                    .ifPresent(items::add);
        }
        return Optional.of(items);
    }

    /// Returns the entries of a mapping with arbitrary keys.
    public List<Field> entries(String remedy) {
        if (value instanceof Mapping mapping) {
            return mapping.entries().stream()
                    .map(entry -> Section.field(problems, path, entry))
                    .toList();
        }
        if (!(value instanceof Rejected)) {
            refuse("expected a mapping", remedy);
        }
        return List.of();
    }

    private <T> Optional<T> read(Scalar scalar, Rule<T> rule, String remedy) {
        if (scalar.isNull()) {
            return refused("has no value", remedy);
        }
        try {
            return Optional.of(rule.read(scalar));
        } catch (InvalidValueException e) {
            return refused(String.valueOf(e.getMessage()), e.remedy());
        } catch (OperatorException e) {
            return refused(e.problem(), e.remedy().text());
        } catch (IllegalArgumentException e) {
            return refused(String.valueOf(e.getMessage()), remedy);
        }
    }

    private <T> Optional<T> refused(String message, String remedy) {
        refuse(message, remedy);
        return Optional.empty();
    }
}
