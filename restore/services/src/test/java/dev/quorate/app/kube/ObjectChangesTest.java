package dev.quorate.app.kube;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.kube.ChangeReport.Difference;
import dev.quorate.app.kube.ChangeReport.Version;
import dev.quorate.app.kube.ChangeReport.WrittenField;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.inspect.KeyEvent;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.backup.kubernetes.ObjectFilter;
import dev.quorate.backup.kubernetes.ResourceKey;

import org.junit.jupiter.api.Test;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// Attributes the changes of one object, from its revisions and across gaps.
class ObjectChangesTest {
    private static final ResourceKey KEY =
            new ResourceKey("example.com", "widgets", "shop", "gear");
    private static final String CONTROLLER = "kube-controller-manager";
    private static final ObjectQuery QUERY =
            new ObjectQuery(
                    ObjectDecoder.DEFAULT,
                    new ObjectPresenter(false, false),
                    ObjectFilter.allIn(""),
                    List.of());

    @Test
    void showsAFieldThatAControllerChangedAfterAClient() {
        ChangeReport<Difference> report =
                diff(
                        put(1, "{'size': 1}", "team"),
                        put(2, "{'size': 9}", "pipeline"),
                        put(3, "{'size': 5}", CONTROLLER));

        assertThat(report.items().getFirst().writers()).containsExactly("pipeline");
        assertThat(report.items().getFirst().changes())
                .extracting(WrittenField::writer)
                .containsExactly(Optional.of(CONTROLLER));
    }

    @Test
    void countsAFieldThatOnlyAControllerChanged() {
        ChangeReport<Difference> report =
                diff(put(1, "{'size': 1}", "team"), put(2, "{'size': 5}", CONTROLLER));

        assertThat(report.items()).isEmpty();
        assertThat(report.controllerChanges()).isEqualTo(1);
    }

    @Test
    void doesNotCountAChangeThatWasTakenBack() {
        ChangeReport<Difference> report =
                diff(
                        put(1, "{'size': 1}", "team"),
                        put(2, "{'size': 9}", "pipeline"),
                        put(3, "{'size': 1}", "quorate"));

        assertThat(report.items()).isEmpty();
        assertThat(report.controllerChanges()).isZero();
    }

    @Test
    void givesARemovalAWriterOnlyIfNoGapHidesAWrite() throws Exception {
        KeyEvent first = put(1, "{'size': 1, 'old': 1}", "team");

        assertThat(history(first, put(2, "{'size': 2}", "pipeline")).getLast().writer())
                .contains("pipeline");
        Version afterGap = history(first, put(3, "{'size': 2}", "pipeline")).getLast();
        assertThat(afterGap.writer()).isEmpty();
        assertThat(afterGap.changes().orElseThrow()).hasSize(2);
    }

    @Test
    void usesTheTwoVersionsIfTheRevisionsEndEarly() {
        var changed = new ChangedObjects(QUERY);
        changed.addUpdated(
                KEY,
                ObjectWrites.stored(put(1, "{'size': 1, 'old': 1}", "team")),
                ObjectWrites.stored(put(4, "{'size': 3}", "other")));
        changed.addRevision(put(2, "{'size': 2}", "pipeline"));

        assertThat(changed.report().items().getFirst().changes())
                .extracting(WrittenField::writer)
                .containsExactly(Optional.of("other"), Optional.empty());
    }

    private static ChangeReport<Difference> diff(KeyEvent first, KeyEvent... later) {
        var changed = new ChangedObjects(QUERY);
        changed.addUpdated(
                KEY, ObjectWrites.stored(first), ObjectWrites.stored(later[later.length - 1]));
        List.of(later).forEach(changed::addRevision);
        return changed.report();
    }

    private static List<Version> history(KeyEvent... events) throws Exception {
        var writes = new ObjectWrites(QUERY);
        List.of(events).forEach(writes::change);
        return writes.report(_ -> Optional.empty()).items();
    }

    /// @param manager owns `spec.size`
    private static KeyEvent put(long version, String spec, String manager) {
        byte[] value =
                """
                {'kind': 'Widget', 'spec': %s, 'metadata': {'managedFields': [{'manager': '%s', 'fieldsV1': {'f:spec': {'f:size': {}}}}]}}
                """
                        .formatted(spec, manager)
                        .replace('\'', '"')
                        .getBytes(StandardCharsets.UTF_8);
        return new KeyEvent(
                new LineageId("0123456789abcdef-a"),
                version + 1,
                0,
                version == 1 ? KeyEvent.Kind.CREATED : KeyEvent.Kind.CHANGED,
                "/registry/example.com/widgets/shop/gear".getBytes(StandardCharsets.UTF_8),
                value,
                value.length,
                2,
                version,
                0,
                Instant.EPOCH,
                Instant.EPOCH,
                true);
    }
}
