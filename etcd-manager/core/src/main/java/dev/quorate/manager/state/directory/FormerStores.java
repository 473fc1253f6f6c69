package dev.quorate.manager.state.directory;

import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.manager.json.JsonRecord;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.StateRecord;

import java.io.Closeable;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Remembers the earlier primary stores of a cluster, and whether each is marked. A marked store
/// has signed settings that name the current stores, so that an older recovery kit does not lead to
/// outdated backups.
///
/// Every store that is known to have been the primary is listed, and [#unmarked] returns those that
/// no longer are. The `SettingsGate` adds them, because every spec passes through it: the store of
/// the spec that it replaces, and that of the signed settings that a new state continues. A state
/// that takes the signing key from an escrow or from a destroyed cluster also inherits their
/// stores.
public record FormerStores(StoredClusterState state) {

    /// @param settings see [StoreAddress#settings]
    /// @param markOutdated present if the mark names stores that the cluster has left since. An old
    ///   kit is still refused, so the new mark is tried only once.
    /// @param failure why the last attempt to mark the store has failed
    /// @param failedAt when an attempt was last recorded as failed
    public record Entry(
            Map<String, String> settings,
            boolean marked,
            Optional<Boolean> markOutdated,
            Optional<Problem> failure,
            Optional<Instant> failedAt) {
        private static Entry unmarked(StoreAddress address) {
            return new Entry(
                    address.settings(),
                    false,
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty());
        }

        private Entry asMarked(Optional<Boolean> outdated) {
            return new Entry(settings, true, outdated, Optional.empty(), Optional.empty());
        }

        private Entry asFailed(Problem cause, Instant now) {
            return new Entry(
                    settings, false, Optional.empty(), Optional.of(cause), Optional.of(now));
        }

        private Entry afterChange() {
            return marked ? asMarked(Optional.of(true)) : unmarked(address());
        }

        public StoreAddress address() {
            return StoreAddress.fromSettings(settings);
        }

        /// Returns the two ways to end the report of a missing mark.
        public Remedy remedy(String cluster) {
            String comment = "when the store is back";
            if (address().isRemote()) {
                comment = "needs that store's credentials";
            }
            return Subcommand.BACKUP_COPY
                    .on(cluster)
                    .with("--mark-moved")
                    .withAll(address().arguments())
                    .comment(comment)
                    .or(declareGone(cluster));
        }

        public Remedy declareGone(String cluster) {
            return Subcommand.BACKUP_ACCEPT_LOSS
                    .on(cluster)
                    .with("--former-store", address().id())
                    .comment("if it is gone, or no copy of a kit names it");
        }

        public boolean isAt(StoreAddress other) {
            return address().id().equals(other.id());
        }
    }

    record Stored(int format, List<Entry> stores) {}

    /// Records that one spec replaces another. After a change of the stores, all former ones are
    /// due again, so that the oldest kit leads to the current store too.
    public void recordChange(ClusterSpec before, ClusterSpec after) throws IOException {
        if (storeIds(before).equals(storeIds(after))) {
            return;
        }

        StoreAddress left = state.backupStore(before);
        try (var _ = lock()) {
            var entries = new ArrayList<Entry>();
            for (Entry entry : read()) {
                if (!entry.isAt(left)) {
                    entries.add(entry.afterChange());
                }
            }
            entries.add(Entry.unmarked(left));
            file().write(new Stored(1, entries));
        }
    }

    /// Adds a store that was the primary of an earlier state with this signing key, unless it is
    /// listed. It may still be the primary.
    public void inherit(StoreAddress primary) throws IOException {
        if (read().stream().anyMatch(entry -> entry.isAt(primary))) {
            return;
        }
        try (var _ = lock()) {
            var entries = new ArrayList<>(read());
            entries.removeIf(entry -> entry.isAt(primary));
            entries.add(Entry.unmarked(primary));
            file().write(new Stored(1, entries));
        }
    }

    /// Returns the former stores that are not marked, also one that is now the secondary.
    public List<Entry> unmarked(ClusterSpec spec) throws IOException {
        return due(spec).stream().filter(entry -> !entry.marked()).toList();
    }

    /// Returns the former stores whose mark is missing or outdated.
    public List<Entry> due(ClusterSpec spec) throws IOException {
        StoreAddress primary = state.backupStore(spec);
        return read().stream()
                .filter(entry -> !entry.marked() || entry.markOutdated().isPresent())
                .filter(entry -> !entry.isAt(primary))
                .toList();
    }

    /// Returns the location of the record if it is corrupt. The former stores are then unknown.
    public Optional<String> corruptRecord() throws IOException {
        try {
            var _ = file().read();
            return Optional.empty();
        } catch (JsonRecord.CorruptException _) {
            return Optional.of(file().location());
        }
    }

    /// Returns the stores whose mark has failed so far. A successor of this manager must continue.
    public List<StoreAddress> failed() throws IOException {
        return read().stream()
                .filter(entry -> entry.failure().isPresent())
                .map(Entry::address)
                .toList();
    }

    /// Records an attempt to mark a store.
    ///
    /// @param failure empty if the store is marked
    public void recordAttempt(Entry entry, Optional<Problem> failure, Instant now)
            throws IOException {
        try (var _ = lock()) {
            var entries = new ArrayList<>(read());
            int index = entries.indexOf(entry);
            if (index >= 0) {
                if (failure.isEmpty() || entry.marked()) {
                    entries.set(index, entry.asMarked(Optional.empty()));
                } else {
                    entries.set(index, entry.asFailed(failure.get(), now));
                }
                file().write(new Stored(1, entries));
            }
        }
    }

    /// Removes a store that the operator says is gone. It is never contacted again.
    public void forget(StoreAddress gone) throws IOException {
        try (var _ = lock()) {
            var entries = new ArrayList<>(read());
            entries.removeIf(entry -> entry.isAt(gone));
            file().write(new Stored(1, entries));
        }
    }

    private List<String> storeIds(ClusterSpec spec) {
        var ids = new ArrayList<>(List.of(state.backupStore(spec).id()));
        spec.backup().secondary().ifPresent(secondary -> ids.add(secondary.id()));
        return ids;
    }

    private List<Entry> read() throws IOException {
        return file().readIfValid().map(Stored::stores).orElse(List.of());
    }

    private StateRecord<Stored> file() {
        return state.record("former-stores.json", Stored.class);
    }

    private Closeable lock() throws IOException {
        return state.store().mutex(state.key("records/former-stores.lock"));
    }
}
