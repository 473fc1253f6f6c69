package dev.quorate.manager.spec.yaml;

import dev.quorate.io.InvalidYamlException;
import dev.quorate.io.YamlInput;
import dev.quorate.manager.spec.value.Excerpt;
import dev.quorate.manager.spec.yaml.YamlNode.Entry;
import dev.quorate.manager.spec.yaml.YamlNode.Mapping;
import dev.quorate.manager.spec.yaml.YamlNode.Rejected;
import dev.quorate.manager.spec.yaml.YamlNode.Scalar;
import dev.quorate.manager.spec.yaml.YamlNode.Sequence;

import org.snakeyaml.engine.v2.events.AliasEvent;
import org.snakeyaml.engine.v2.events.CollectionStartEvent;
import org.snakeyaml.engine.v2.events.DocumentStartEvent;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.events.MappingEndEvent;
import org.snakeyaml.engine.v2.events.MappingStartEvent;
import org.snakeyaml.engine.v2.events.NodeEvent;
import org.snakeyaml.engine.v2.events.ScalarEvent;
import org.snakeyaml.engine.v2.events.SequenceEndEvent;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;

/// Parses YAML into a tree. It rejects tags, anchors, aliases, merge keys and duplicate keys, none
/// of which a spec needs.
///
/// Only parser events are read, so no objects are constructed and no aliases are expanded.
public final class YamlDocument {
    private final ProblemCollector problems;
    private final Iterator<Event> events;

    private YamlDocument(ProblemCollector problems, Iterator<Event> events) {
        this.problems = problems;
        this.events = events;
    }

    /// Returns the root of the single document, or empty if there is none or a syntax problem was
    /// reported.
    public static Optional<YamlNode> read(String text, ProblemCollector problems) {
        try {
            return new YamlDocument(problems, YamlInput.events(text)).root();
        } catch (MarkedYamlEngineException e) {
            var reason = e.getProblem().strip().replaceAll("[\\p{Cntrl}]", "?");
            problems.add(
                    e.getProblemMark().or(e::getContextMark).map(YamlDocument::at).orElseThrow(),
                    "",
                    "invalid YAML: " + reason.substring(0, Math.min(200, reason.length())),
                    "check indentation and brackets on this line and the previous one; quote values"
                        + " that contain a colon or start with *, such as IPv6 addresses and cron"
                        + " expressions");
            return Optional.empty();
        } catch (InvalidYamlException e) {
            problems.add(
                    new Position(e.line(), e.column()),
                    "",
                    e.reason(),
                    "correct it, or check that this is the right file");
            return Optional.empty();
        }
    }

    private Optional<YamlNode> root() {
        Optional<YamlNode> root = Optional.empty();
        while (events.hasNext()) {
            var event = events.next();
            if (event instanceof DocumentStartEvent && root.isPresent()) {
                problems.add(
                        at(event),
                        "",
                        "multiple YAML documents are not supported",
                        "define one cluster per file, and remove the extra ---");
                return root;
            }
            if (event instanceof NodeEvent) {
                root = Optional.of(node(event));
            }
        }
        return root;
    }

    private YamlNode node(Event event) {
        var refused = refuseProperties(event);
        YamlNode node =
                switch (event) {
                    case ScalarEvent scalar ->
                            new Scalar(at(event), scalar.getValue(), scalar.isPlain());
                    case MappingStartEvent start -> mapping(at(start));
                    case AliasEvent alias -> new Rejected(at(alias));
                    default -> sequence(at(event));
                };
        return refused ? new Rejected(at(event)) : node;
    }

    private boolean refuseProperties(Event event) {
        var anchored =
                event instanceof AliasEvent
                        || (event instanceof NodeEvent node && node.getAnchor().isPresent());
        if (anchored) {
            problems.add(
                    at(event),
                    "",
                    "anchors (&) and aliases (*) are not supported",
                    "spell out the value, or quote text that starts with & or *");
        }
        var tag =
                switch (event) {
                    case ScalarEvent scalar -> scalar.getTag();
                    case CollectionStartEvent start -> start.getTag();
                    default -> Optional.<String>empty();
                };
        if (tag.isPresent()) {
            problems.add(
                    at(event),
                    "",
                    "the tag %s is not supported".formatted(Excerpt.of(tag.get())),
                    "remove the tag, or quote text that starts with !");
        }
        return anchored || tag.isPresent();
    }

    private Mapping mapping(Position at) {
        var entries = new ArrayList<Entry>();
        var lines = new HashMap<String, Integer>();
        for (var event = events.next();
                !(event instanceof MappingEndEvent);
                event = events.next()) {
            var key = node(event);
            var value = node(events.next());
            if (key instanceof Scalar name && isNew(name, lines)) {
                entries.add(new Entry(name, value));
            } else if (key instanceof Mapping || key instanceof Sequence) {
                problems.add(
                        key.at(),
                        "",
                        "a key must not be a list or mapping",
                        "use a name followed by a colon");
            }
        }
        return new Mapping(at, entries);
    }

    private boolean isNew(Scalar key, Map<String, Integer> lines) {
        if (key.text().equals("<<")) {
            problems.add(key.at(), "", "merge keys (<<) are not supported", "spell out the values");
            return false;
        }
        var earlier = lines.putIfAbsent(key.text(), key.at().line());
        if (earlier != null) {
            problems.add(
                    key.at(),
                    "",
                    "duplicate key %s (first on line %d)"
                            .formatted(Excerpt.of(key.text()), earlier),
                    "remove one of them");
        }
        return earlier == null;
    }

    private Sequence sequence(Position at) {
        var items = new ArrayList<YamlNode>();
        for (var event = events.next();
                !(event instanceof SequenceEndEvent);
                event = events.next()) {
            items.add(node(event));
        }
        return new Sequence(at, items);
    }

    private static Position at(Event event) {
        return event.getStartMark().map(YamlDocument::at).orElseThrow();
    }

    private static Position at(Mark mark) {
        return new Position(mark.getLine() + 1, mark.getColumn() + 1);
    }
}
