package dev.quorate.io;

import dev.quorate.Text;

import org.snakeyaml.engine.v2.common.Anchor;
import org.snakeyaml.engine.v2.events.AliasEvent;
import org.snakeyaml.engine.v2.events.CollectionEndEvent;
import org.snakeyaml.engine.v2.events.CollectionStartEvent;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.events.ScalarEvent;
import org.snakeyaml.engine.v2.parser.Parser;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/// Passes on a parser's events until they exceed a limit of [YamlInput]. An alias counts as a copy
/// of its anchor's value, so no later conversion can expand a document beyond the limits.
final class BoundedYamlParser implements Parser {
    /// The size of a value with all aliases expanded.
    private record Size(int nodes, int characters, int depth) {}

    /// The size of an anchor whose value has not ended.
    private static final Size UNFINISHED = new Size(0, 0, 0);

    private final Parser parser;
    private final Deque<OpenCollection> open = new ArrayDeque<>();
    private final Map<Anchor, Size> anchors = new HashMap<>();
    private int nodes;
    private int characters;

    /// A list or mapping that has not ended, with the totals before its start.
    private static final class OpenCollection {
        final Optional<Anchor> anchor;
        final int nodesBefore;
        final int charactersBefore;
        int innerDepth;

        OpenCollection(Optional<Anchor> anchor, int nodesBefore, int charactersBefore) {
            this.anchor = anchor;
            this.nodesBefore = nodesBefore;
            this.charactersBefore = charactersBefore;
        }
    }

    BoundedYamlParser(Parser parser) {
        this.parser = parser;
    }

    @Override
    public boolean checkEvent(Event.ID choice) {
        return parser.checkEvent(choice);
    }

    @Override
    public Event peekEvent() {
        return parser.peekEvent();
    }

    @Override
    public boolean hasNext() {
        return parser.hasNext();
    }

    @Override
    public Event next() {
        Event event = parser.next();
        switch (event) {
            case ScalarEvent scalar -> scalar(scalar);
            case AliasEvent alias -> alias(alias);
            case CollectionStartEvent start -> start(start);
            case CollectionEndEvent _ -> end();
            default -> {}
        }
        return event;
    }

    private void scalar(ScalarEvent scalar) {
        var size = new Size(1, scalar.getValue().length(), 1);
        add(scalar, size);
        scalar.getAnchor().ifPresent(anchor -> anchors.put(anchor, size));
    }

    private void alias(AliasEvent alias) {
        // The reader of the events reports an alias that has no anchor.
        Size size = anchors.getOrDefault(alias.getAlias(), new Size(1, 0, 1));
        if (size.equals(UNFINISHED)) {
            throw refusal(alias, "an alias refers to a value that contains it");
        }
        add(alias, size);
    }

    private void start(CollectionStartEvent start) {
        var collection = new OpenCollection(start.getAnchor(), nodes, characters);
        add(start, new Size(1, 0, 1));
        open.push(collection);
        collection.anchor.ifPresent(anchor -> anchors.put(anchor, UNFINISHED));
    }

    private void end() {
        OpenCollection ended = open.pop();
        var size =
                new Size(
                        nodes - ended.nodesBefore,
                        characters - ended.charactersBefore,
                        ended.innerDepth + 1);
        // If an inner value has reused the name, later aliases refer to the inner value.
        ended.anchor.ifPresent(anchor -> anchors.replace(anchor, UNFINISHED, size));
        recordDepth(size);
    }

    private void add(Event event, Size size) {
        nodes += size.nodes();
        characters += size.characters();
        if (open.size() + size.depth() > YamlInput.DEPTH_MAX) {
            throw refusal(event, "nested more than %d levels deep".formatted(YamlInput.DEPTH_MAX));
        }
        if (nodes > YamlInput.NODES_MAX) {
            throw refusal(
                    event, "contains more than %d keys and values".formatted(YamlInput.NODES_MAX));
        }
        if (characters > UserText.BYTES_MAX) {
            throw refusal(event, "aliases expand to more than " + Text.size(UserText.BYTES_MAX));
        }
        recordDepth(size);
    }

    private void recordDepth(Size inner) {
        OpenCollection parent = open.peek();
        if (parent != null) {
            parent.innerDepth = Math.max(parent.innerDepth, inner.depth());
        }
    }

    private static InvalidYamlException refusal(Event event, String reason) {
        return InvalidYamlException.at(event.getStartMark().orElseThrow(), reason);
    }
}
