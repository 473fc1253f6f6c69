package dev.quorate.backup.store;

import com.google.common.util.concurrent.AtomicLongMap;

import dev.quorate.manager.spec.value.StoreAddress;

import java.util.Locale;
import java.util.Map;

/// Counts the requests that this process sends to backup stores. A remote store counts in its HTTP
/// client, so that each page, part and retry is included.
public final class StoreRequests {
    private static final AtomicLongMap<Counter> COUNTS = AtomicLongMap.create();

    private StoreRequests() {}

    /// The kinds of requests, which providers price differently.
    public enum Kind {
        LIST,
        GET,
        HEAD,
        PUT,
        DELETE;

        /// Returns the kind of an HTTP request that is not a listing.
        public static Kind ofMethod(String method) {
            return switch (method) {
                case "GET" -> GET;
                case "HEAD" -> HEAD;
                case "DELETE" -> DELETE;
                default -> PUT;
            };
        }

        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /// @param store the store's address, without its options
    public record Counter(String store, Kind kind) {}

    public static void count(StoreAddress store, Kind kind) {
        COUNTS.incrementAndGet(new Counter(store.toString(), kind));
    }

    /// Returns the totals since the process started.
    public static Map<Counter, Long> totals() {
        return Map.copyOf(COUNTS.asMap());
    }
}
