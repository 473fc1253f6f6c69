package dev.quorate.manager.claim;

import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecDiff;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.codec.SpecWriter;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;

/// The specs whose protection a cluster must keep, and the exceptions that an operator has
/// confirmed. Only the [SettingsGate] reads and writes this record. Each spec is YAML.
///
/// @param accepted the spec that the gate stored last. It reveals an edit of the stored file
/// @param earlier specs that were replaced without confirmation, newest first
/// @param signed the repository's spec, if it was more protective or this machine only restores
/// @param unreadable whether the repository's settings are unknown to this state
/// @param confirmed the fields that `accepted` may weaken. They expire once it is published
/// @param fromFile whether `accepted` is the file of `daemon run --spec`
record SettingsInForce(
        int format,
        Optional<String> accepted,
        List<String> earlier,
        Optional<Signed> signed,
        boolean unreadable,
        List<String> confirmed,
        boolean fromFile) {

    static final SettingsInForce NONE =
            new SettingsInForce(
                    1, Optional.empty(), List.of(), Optional.empty(), false, List.of(), false);

    /// @param trustedBy the signing key at the time. A later key may not endorse the spec
    record Signed(String spec, String trustedBy) {}

    /// Returns what a spec weakens without confirmation.
    List<SpecDiff.Change> unconfirmed(ClusterSpec own) {
        var found = new ArrayList<SpecDiff.Change>();
        accepted.ifPresent(spec -> found.addAll(weakened(spec, own)));
        for (String spec : others().toList()) {
            found.addAll(confirmation().missingFrom(weakened(spec, own)));
        }
        if (unreadable) {
            found.addAll(confirmation().missingFrom(SpecDiff.fromUnknownRetention(own)));
        }
        return SpecDiff.oncePerField(found);
    }

    /// Returns whether only the repository's spec is more protective than a spec.
    boolean isOnlySigned(ClusterSpec own) {
        return withRepository(Optional.empty(), false).unconfirmed(own).isEmpty();
    }

    /// Returns the recipients that a spec without any has dropped without confirmation.
    List<String> droppedRecipients(ClusterSpec own) {
        if (unconfirmed(own).stream().noneMatch(SpecDiff.Change::concernsEncryption)) {
            return List.of();
        }
        return Stream.concat(accepted.stream(), others())
                .flatMap(spec -> SpecReader.readPublished(spec).stream())
                .map(spec -> spec.backup().recipients())
                .filter(recipients -> !recipients.isEmpty())
                .findFirst()
                .orElseThrow();
    }

    Optional<ClusterSpec> acceptedSpec() {
        return accepted.flatMap(SpecReader::readPublished);
    }

    Optional<ClusterSpec> signedSpec() {
        return signed.flatMap(found -> SpecReader.readPublished(found.spec()));
    }

    /// Returns the record after a spec has replaced the stored one.
    ///
    /// @param stored empty if the cluster has had no spec in force
    SettingsInForce accepting(
            Optional<ClusterSpec> stored,
            ClusterSpec desired,
            SettingsConfirmation confirmation,
            boolean file) {

        List<String> replaced = List.of();
        if (stored.isPresent()) {
            replaced =
                    Stream.concat(Stream.of(SpecWriter.yaml(stored.get())), accepted.stream())
                            .filter(spec -> outweighs(spec, desired, confirmation))
                            .toList();
        }

        // An earlier confirmation covers its own value and stronger ones, but no further step down.
        // An interrupted registration has left its confirmation, but no spec in force.
        var fields = new TreeSet<>(confirmation.fields());
        if (replaced.isEmpty()
                && accepted.stream().noneMatch(spec -> outweighs(spec, desired, confirmation))) {
            fields.addAll(confirmed);
        }
        var all = new SettingsConfirmation(fields);
        List<String> kept =
                Stream.concat(replaced.stream(), earlier.stream())
                        .distinct()
                        .filter(spec -> outweighs(spec, desired, all))
                        .toList();
        return new SettingsInForce(
                format,
                Optional.of(SpecWriter.yaml(desired)),
                kept,
                signed,
                unreadable,
                List.copyOf(fields),
                file);
    }

    SettingsInForce withRepository(Optional<Signed> found, boolean unknown) {
        return new SettingsInForce(format, accepted, earlier, found, unknown, confirmed, fromFile);
    }

    SettingsInForce withoutConfirmation() {
        return new SettingsInForce(
                format, accepted, earlier, signed, unreadable, List.of(), fromFile);
    }

    /// Returns the record after the repository has received a spec.
    SettingsInForce published(ClusterSpec spec) {
        return new SettingsInForce(
                format,
                Optional.of(SpecWriter.yaml(spec)),
                List.of(),
                Optional.empty(),
                false,
                List.of(),
                fromFile);
    }

    SettingsConfirmation confirmation() {
        return new SettingsConfirmation(new TreeSet<>(confirmed));
    }

    private Stream<String> others() {
        return Stream.concat(earlier.stream(), signed.map(Signed::spec).stream());
    }

    private static boolean outweighs(
            String spec, ClusterSpec desired, SettingsConfirmation confirmation) {
        return !confirmation.missingFrom(weakened(spec, desired)).isEmpty();
    }

    private static List<SpecDiff.Change> weakened(String spec, ClusterSpec own) {
        return SpecReader.readPublished(spec)
                .map(before -> SpecDiff.weakenedPolicies(before, own))
                .orElseGet(() -> SpecDiff.fromUnknownRetention(own));
    }
}
