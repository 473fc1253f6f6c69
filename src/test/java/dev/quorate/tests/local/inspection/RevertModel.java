package dev.quorate.tests.local.inspection;

import dev.quorate.tests.local.inspection.RevertSite.Value;
import dev.quorate.tests.local.inspection.RevertSite.Write;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Knows every change to a cluster, and decides by the documented rules what a revert must do with
/// each key. It shares no code with Quorate.
final class RevertModel {
    private final SortedMap<String, List<Change>> byKey = new TreeMap<>();

    /// A write, and the times between which it happened.
    record Change(Write write, boolean byRevert, Instant notBefore, Instant notAfter) {
        long revision() {
            return write.revision();
        }
    }

    enum Action {
        CREATE,
        UPDATE,
        DELETE,
        UNCHANGED,
        CONFLICT,
        LEASED
    }

    /// @param wanted empty if the key is not to exist
    record Verdict(Action action, Optional<Value> wanted) {
        boolean isWritten(String policy) {
            return switch (action) {
                case CREATE, UPDATE, DELETE -> true;
                case CONFLICT -> policy.equals("overwrite");
                case UNCHANGED, LEASED -> false;
            };
        }
    }

    /// The arguments of a `quorate revert`.
    record Command(List<String> words) {
        List<String> options(String name) {
            return IntStream.range(1, words.size())
                    .filter(i -> words.get(i - 1).equals(name))
                    .mapToObj(words::get)
                    .toList();
        }

        Optional<String> option(String name) {
            return options(name).stream().findFirst();
        }

        String policy() {
            return option("--on-conflict").orElse("fail");
        }

        /// Returns whether a change is selected if it is within the window.
        boolean selects(Write write) {
            String key = write.key();
            if (options("--exclude").stream().anyMatch(key::startsWith)) {
                return false;
            }
            return option("--key").filter(key::equals).isPresent()
                    || option("--prefix").filter(key::startsWith).isPresent()
                    || (option("--deleted").filter(key::startsWith).isPresent()
                            && write.value().isEmpty());
        }
    }

    void add(Change change) {
        byKey.computeIfAbsent(change.write().key(), _ -> new ArrayList<>()).add(change);
    }

    RevertModel copy() {
        var copy = new RevertModel();
        changes().forEach(copy::add);
        return copy;
    }

    Stream<Change> changes() {
        return byKey.values().stream().flatMap(List::stream);
    }

    SortedMap<String, Value> keys() {
        var keys = new TreeMap<String, Value>();
        byKey.forEach((key, changes) ->
                changes.getLast().write().value().ifPresent(value -> keys.put(key, value)));
        return keys;
    }

    /// Returns the verdict for each key with a selected change.
    SortedMap<String, Verdict> plan(Command command, LongPredicate window) {
        // A revert that writes a key twice has overwritten another client in between, and that
        // write must not be taken back.
        boolean lastCounts =
                command.option("--deleted").isPresent()
                        || command.option("--operation").isPresent();
        var plan = new TreeMap<String, Verdict>();
        byKey.forEach((key, changes) -> {
            List<Integer> selected =
                    IntStream.range(0, changes.size())
                            .filter(i ->
                                    window.test(changes.get(i).revision())
                                            && command.selects(changes.get(i).write()))
                            .boxed()
                            .toList();
            if (!selected.isEmpty()) {
                Optional<Value> wanted =
                        before(changes, lastCounts ? selected.getLast() : selected.getFirst());
                plan.put(key, new Verdict(action(changes, selected, wanted), wanted));
            }
        });
        return plan;
    }

    private static Action action(
            List<Change> changes, List<Integer> selected, Optional<Value> wanted) {
        Optional<Value> created =
                selected.reversed().stream()
                        .filter(i -> before(changes, i).isEmpty())
                        .findFirst()
                        .flatMap(i -> changes.get(i).write().value());
        if (hasLease(wanted) || (wanted.isEmpty() && hasLease(created))) {
            return Action.LEASED;
        }
        Optional<Value> current = changes.getLast().write().value();
        if (current.equals(wanted)) {
            return Action.UNCHANGED;
        }
        if (selected.getLast() < changes.size() - 1) {
            return Action.CONFLICT;
        }
        if (wanted.isEmpty()) {
            return Action.DELETE;
        }
        return current.isEmpty() ? Action.CREATE : Action.UPDATE;
    }

    private static Optional<Value> before(List<Change> changes, int index) {
        return index == 0 ? Optional.empty() : changes.get(index - 1).write().value();
    }

    private static boolean hasLease(Optional<Value> value) {
        return value.isPresent() && value.get().lease() != 0;
    }
}
