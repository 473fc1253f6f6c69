package dev.quorate.backup.catalog;

import dev.quorate.backup.catalog.Catalog.Unreadable;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.SmallObject;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.certs.VerifyingKey;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// Which history of revisions a cluster writes now. A cluster that keeps its id and whose history
/// was rolled back under us goes on in a lineage of its own; its parent is closed by that.
public final class Lineages {
    private static final int RANDOM_LENGTH = 8;

    private final List<LineageManifest> cards;
    private final List<Unreadable> strange;

    private Lineages(List<LineageManifest> cards, List<Unreadable> strange) {
        this.cards = cards;
        this.strange = strange;
    }

    /// @param trusted whose cards count
    public static Lineages read(BackupStore store, RepositoryLayout layout, VerifyingKey trusted)
            throws IOException {
        var keys = new ArrayList<ObjectKey>();
        try (var objects = store.list(layout.lineages())) {
            objects.forEach(object -> keys.add(object.key()));
        }
        var cards = new ArrayList<LineageManifest>();
        var strange = new ArrayList<Unreadable>();
        for (var key : keys) {
            try {
                var json = SignedJson.read(SmallObject.read(store, key));
                var card = LineageManifest.read(json.fields());
                var problem = json.signing().problem("it", trusted);
                if (problem.isPresent()) {
                    strange.add(new Unreadable(key, problem.get()));
                } else if (!layout.lineage(card.lineage()).equals(key)) {
                    strange.add(new Unreadable(key, "it is in another's place"));
                } else {
                    cards.add(card);
                }
            } catch (DocumentException | UnreadableException unusable) {
                strange.add(new Unreadable(key, "it cannot be read: " + unusable.getMessage()));
            } catch (NoSuchFileException deleted) {
                // Since it was listed.
            }
        }
        return new Lineages(cards, strange);
    }

    /// What lies among the cards and leads nowhere, with the reason.
    public List<Unreadable> strange() {
        return List.copyOf(strange);
    }

    /// How each lineage began.
    public List<LineageManifest> cards() {
        return List.copyOf(cards);
    }

    /// How a lineage began; empty when nobody recorded it, or the record is damaged.
    public Optional<LineageManifest> card(LineageId lineage) {
        return cards.stream().filter(card -> card.lineage().equals(lineage)).findFirst();
    }

    /// The lineage that a cluster writes now.
    ///
    /// @param first that of its create or restore
    public LineageId current(LineageId first) {
        var seen = new HashSet<LineageId>();
        var at = first;
        while (seen.add(at)) {
            var here = at;
            at =
                    cards.stream()
                            .filter(card -> continues(card, here))
                            .min(
                                    Comparator.comparing(LineageManifest::openedAt)
                                            .thenComparing(LineageManifest::lineage))
                            .map(LineageManifest::lineage)
                            .orElse(here);
        }
        return at;
    }

    private static boolean continues(LineageManifest card, LineageId parent) {
        return card.origin().map(origin -> origin.lineage().equals(parent)).orElse(false)
                && card.lineage().text().startsWith(parent.clusterId());
    }

    /// A lineage for a cluster whose id is the same and whose history is not.
    public static LineageId successor(LineageId closed) {
        var random = UUID.randomUUID().toString().replace("-", "").substring(0, RANDOM_LENGTH);
        return new LineageId("%s-%s".formatted(closed.clusterId(), random));
    }
}
