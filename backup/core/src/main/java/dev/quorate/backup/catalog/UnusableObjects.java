package dev.quorate.backup.catalog;

import dev.quorate.Text;
import dev.quorate.backup.catalog.Catalog.Unreadable;
import dev.quorate.backup.store.ObjectKey;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;

/// Counts the objects that a scan cannot use, and keeps the first few as examples. Anyone who can
/// write to the store can add any number of them.
///
/// @param <T> describes an object and its problem
public final class UnusableObjects<T> {
    public static final int EXAMPLES_MAX = 20;

    private static final int REASON_LENGTH_MAX = 400;

    private final Function<T, ObjectKey> key;
    private final BiFunction<ObjectKey, String, T> describe;
    private final List<T> examples = new ArrayList<>();
    private long count;

    public UnusableObjects(Function<T, ObjectKey> key, BiFunction<ObjectKey, String, T> describe) {
        this.key = key;
        this.describe = describe;
    }

    static UnusableObjects<Unreadable> ofDocuments() {
        return new UnusableObjects<>(Unreadable::object, Unreadable::new);
    }

    /// Makes a reason safe to keep and to print. It may quote the object's content.
    public static String shortened(String reason) {
        return Text.printable(Text.shortened(reason, REASON_LENGTH_MAX));
    }

    public void add(T object) {
        if (count++ <= EXAMPLES_MAX) {
            examples.add(object);
        }
    }

    /// Returns the examples. If there are more objects, a last entry names the next one and counts
    /// the rest.
    public List<T> list() {
        var list = new ArrayList<>(examples);
        long more = count - examples.size();
        if (more > 0) {
            list.add(
                    describe.apply(
                            key.apply(list.removeLast()),
                            "and %s untrusted or invalid"
                                    .formatted(
                                            Text.count(
                                                    more, "more object is", "more objects are"))));
        }
        return list;
    }
}
