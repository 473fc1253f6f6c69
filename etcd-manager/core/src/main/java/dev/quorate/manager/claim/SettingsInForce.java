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
/// The stored spec is compared with up to four things. Each has a row in the gate's table:
///
/// - `accepted` (row 3). The gate writes it together with the stored file, so a weaker file was
///   edited. No earlier confirmation covers that.
/// - `earlier` (row 4). For example, the daemon's file has omitted a retention window of 200 days.
///   The gate stores that file, and keeps the spec with 200 days here.
/// - `signed` (row 5). For example, a new pod has that file, and only the backup store still knows
///   the 200 days.
/// - An unknown retention, if `unreadable` is set (row 6). It may have been longer than any other.
///
/// The `confirmed` fields are exempt from the last three. Once the configured store has received
/// the stored spec, only that spec is in force; see [#afterUpload].
///
/// @param accepted the spec that the gate stored last
/// @param earlier specs that were replaced by a weaker one without confirmation, newest first
/// @param signed the configured store's spec, if it was more protective than the stored spec, or if
///   this machine only restores
/// @param unreadable whether the configured store has settings that this state cannot read, and the
///   state has never uploaded its own
/// @param confirmed the fields that an operator has allowed `accepted` to weaken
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

    /// A spec from the configured store.
    ///
    /// @param trustedBy the signing key at the time. A later key may not endorse the spec
    record Signed(String spec, String trustedBy) {}

    /// Returns what a spec weakens without confirmation.
    List<SpecDiff.Change> unconfirmed(ClusterSpec own) {
        var found = new ArrayList<SpecDiff.Change>();
        accepted.ifPresent(spec -> found.addAll(weakenings(spec, own))); // Row 3
        for (String spec : earlierAndSigned().toList()) { // Rows 4 and 5
            found.addAll(confirmation().missingFrom(weakenings(spec, own)));
        }
        if (unreadable) { // Row 6
            found.addAll(confirmation().missingFrom(SpecDiff.fromUnknownRetention(own)));
        }
        return SpecDiff.oncePerField(found);
    }

    /// Returns whether a spec has no unconfirmed weakening other than of the store's settings.
    boolean weakensOnlySigned(ClusterSpec own) {
        return withSigned(Optional.empty(), /* unreadable= */ false).unconfirmed(own).isEmpty();
    }

    /// Returns the recipients that a spec without any has dropped without confirmation. They are
    /// those of the first spec in force that has recipients.
    List<String> droppedRecipients(ClusterSpec own) {
        if (unconfirmed(own).stream().noneMatch(SpecDiff.Change::concernsEncryption)) {
            return List.of();
        }
        // Encryption can only have been dropped from a readable spec that has recipients.
        return Stream.concat(accepted.stream(), earlierAndSigned())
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

    /// Returns the record after a spec has replaced the stored one. The specs that it weakens
    /// without confirmation stay in force as `earlier` ones.
    ///
    /// @param stored empty if the cluster has had no spec to protect
    SettingsInForce accepting(
            Optional<ClusterSpec> stored,
            ClusterSpec desired,
            SettingsConfirmation confirmation,
            boolean desiredIsFromFile) {
        // The stored file differs from the accepted spec if it was edited.
        var replaced = new ArrayList<String>();
        if (stored.isPresent()) {
            replaced.add(SpecWriter.yaml(stored.get()));
            accepted.ifPresent(replaced::add);
        }

        var fields = new TreeSet<>(confirmation.fields());
        if (!weakensFurther(replaced, desired, confirmation)) {
            fields.addAll(confirmed);
        }
        var allConfirmed = new SettingsConfirmation(fields);

        List<String> stillInForce =
                Stream.concat(replaced.stream(), earlier.stream())
                        .distinct()
                        .filter(spec -> lacksConfirmation(spec, desired, allConfirmed))
                        .toList();
        return new SettingsInForce(
                format,
                Optional.of(SpecWriter.yaml(desired)),
                stillInForce,
                signed,
                unreadable,
                List.copyOf(fields),
                desiredIsFromFile);
    }

    /// Returns whether a new spec weakens its predecessor without confirmation. That ends all
    /// earlier confirmations, because they name only fields, and no values. If an operator has
    /// confirmed a change from 200 to 30 days, a later spec may have 60 days, but not 14.
    private boolean weakensFurther(
            List<String> replaced, ClusterSpec desired, SettingsConfirmation confirmation) {
        // An interrupted registration leaves an accepted spec and its confirmation, but no spec to
        // replace.
        return Stream.concat(replaced.stream(), accepted.stream())
                .anyMatch(spec -> lacksConfirmation(spec, desired, confirmation));
    }

    SettingsInForce withSigned(Optional<Signed> signed, boolean unreadable) {
        return new SettingsInForce(
                format, accepted, earlier, signed, unreadable, confirmed, fromFile);
    }

    SettingsInForce withoutConfirmation() {
        return new SettingsInForce(
                format, accepted, earlier, signed, unreadable, List.of(), fromFile);
    }

    /// Returns the record after the configured store has received a spec. That spec replaces all
    /// others, so the confirmations have served their purpose.
    SettingsInForce afterUpload(ClusterSpec spec) {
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

    private Stream<String> earlierAndSigned() {
        return Stream.concat(earlier.stream(), signed.map(Signed::spec).stream());
    }

    /// Returns whether `desired` weakens a spec in a field that the confirmation does not cover.
    private static boolean lacksConfirmation(
            String spec, ClusterSpec desired, SettingsConfirmation confirmation) {
        return !confirmation.missingFrom(weakenings(spec, desired)).isEmpty();
    }

    /// Returns how `own` weakens a spec. One that cannot be parsed may have had any retention.
    private static List<SpecDiff.Change> weakenings(String spec, ClusterSpec own) {
        return SpecReader.readPublished(spec)
                .map(before -> SpecDiff.weakenedPolicies(before, own))
                .orElseGet(() -> SpecDiff.fromUnknownRetention(own));
    }
}
