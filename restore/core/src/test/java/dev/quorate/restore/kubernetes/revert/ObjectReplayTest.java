package dev.quorate.restore.kubernetes.revert;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.kubernetes.LabelSelector;
import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.restore.kubernetes.ObjectScope;
import dev.quorate.restore.kubernetes.fields.FieldOwners;
import dev.quorate.restore.kubernetes.fields.FieldPath;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// Replays the versions of a ConfigMap. A version is written as `a=1@gitops b=2@bad,team`, with the
/// owners of each key.
class ObjectReplayTest {
    private static final ResourceKey KEY = new ResourceKey("", "configmaps", "shop", "settings");
    private static final ObjectScope ALL = ObjectScope.of(List.of(), List.of());
    private static final ObjectScope BY_BAD =
            new ObjectScope(
                    List.of(),
                    List.of(),
                    LabelSelector.ALL,
                    List.of(),
                    false,
                    Optional.of("bad"),
                    false);
    private static final ObjectScope DELETED = ObjectScope.deleted(List.of(), List.of(), List.of());

    /// `-` is absent, and `terminating` marks the object. The window ends at `/`.
    private static ObjectReplay replay(ObjectScope scope, String story) {
        String[] versions = story.split(" *> *");
        var replay = new ObjectReplay(KEY, scope, object(versions[0]));
        boolean inWindow = true;
        for (int i = 1; i < versions.length; i++) {
            if (versions[i].equals("/")) {
                inWindow = false;
            } else if (versions[i].equals("-")) {
                replay.addRemoval(i, inWindow);
            } else {
                replay.add(i, object(versions[i]).orElseThrow(), inWindow);
            }
        }
        replay.releaseDeletion();
        return replay;
    }

    private static Optional<ObjectNode> object(String version) {
        if (version.equals("-")) {
            return Optional.empty();
        }
        ObjectNode object =
                JsonNodeFactory.instance
                        .objectNode()
                        .put("apiVersion", "v1")
                        .put("kind", "ConfigMap");
        var managers = new TreeMap<String, ObjectNode>();
        for (String field : version.split(" ")) {
            String[] parts = field.split("[=@,]");
            if (field.equals("terminating")) {
                object.withObject("/metadata").put("deletionTimestamp", "2026-01-01T00:00:00Z");
                continue;
            }
            object.withObject("/data").put(parts[0], parts[1]);
            for (int i = 2; i < parts.length; i++) {
                managers.computeIfAbsent(
                                parts[i],
                                manager ->
                                        object.withArray("/metadata/managedFields")
                                                .addObject()
                                                .put("manager", manager))
                        .withObject("/fieldsV1/f:data")
                        .putObject("f:" + parts[0]);
            }
        }
        return Optional.of(object);
    }

    /// Returns the decision in the notation of the versions.
    private static String decision(ObjectReplay replay, boolean overwrite) {
        return switch (replay.decide(overwrite)) {
            case ObjectDecision.Unchanged _ -> "unchanged";
            case ObjectDecision.Delete _ -> "delete";
            case ObjectDecision.Fail _ -> "fail";
            case ObjectDecision.Create(ObjectNode object) ->
                    "create " + fields(object.path("data"), FieldOwners.of(object));
            case ObjectDecision.Patch patch ->
                    ("patch " + fields(patch.patch().path("data"), patch.owners())).strip();
        };
    }

    private static String fields(JsonNode data, FieldOwners owners) {
        var fields = new TreeSet<String>();
        data.forEachEntry((name, value) ->
                fields.add(
                        name
                                + "="
                                + value.asString("")
                                + owners.ownersOf(FieldPath.of("data", name)).stream()
                                        .map(owner -> "@" + owner.manager())
                                        .sorted()
                                        .collect(Collectors.joining())));
        return String.join(" ", fields);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    a=1@git b=1@git > a=2@bad b=1@git > a=2@bad b=2@team     | false | patch a=1@git | patch a=1@git
                    a=1@git b=1@git > a=2@bad c=1@bad                        | false | patch a=1@git b=1@git c= | patch a=1@git b=1@git c=
                    a=1@git b=1@git > a=2@bad b=2@bad > / > a=3@team b=2@bad | true  | patch b=1@git | patch a=1@git b=1@git
                    a=1@git > a=2@bad > a=3@team > a=4@bad                   | true  | patch a=3@team | patch a=1@git
                    a=1@git > a=2@bad > / > a=3@team > a=2@team              | true  | unchanged | patch a=1@git
                    a=1@git > a=2@bad > / > a=1@team                         | false | unchanged | unchanged
                    a=1@git > a=2@bad > / > a=5@kube-controller-manager      | false | unchanged | unchanged
                    a=1@git > a=1@git,bad                                    | false | patch | patch
                    a=1@git > a=2@bad > / > a=1@quorate                      | false | patch | patch
                    a=1@git > a=2@bad > / > a=1@quorate > a=1@git            | false | unchanged | unchanged
                    a=1@git > - > a=2@bad                                    | false | patch a=1@git | patch a=1@git
                    a=1@git > a=2@bad > / > -                                | true  | unchanged | create a=1@git
                    a=1@git > a=2@bad > / > a=2@bad terminating              | true  | fail | fail
                    - > a=1@bad                                              | false | delete | delete
                    - > a=1@bad > / > a=1@bad b=1@kube-controller-manager    | false | delete | delete
                    - > a=1@bad > / > a=1@bad b=1@team                       | true  | unchanged | delete
                    """)
    void takesBackOneWritersChanges(
            String story, boolean conflict, String skipping, String overwriting) {
        ObjectReplay replay = replay(BY_BAD, story);

        assertThat(replay.conflict().isPresent()).isEqualTo(conflict);
        assertThat(decision(replay, false)).isEqualTo(skipping);
        assertThat(decision(replay, true)).isEqualTo(overwriting);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    a=1@git > a=2@team > -                              | false | create a=2@team
                    a=1@git > a=1@git terminating > a=2@x terminating > - | false | create a=1@git
                    a=1@git > - > a=2@team > -                          | false | create a=2@team
                    a=1@git > - > / > a=2@team > -                      | true  | unchanged
                    a=1@git > - > a=2@team                              | true  | unchanged
                    a=1@git > - > / > a=1@quorate > a=1@git             | false | unchanged
                    """)
    void aDeletedObjectReturnsAsItWasBeforeItsDeletionBegan(
            String story, boolean conflict, String decision) {
        ObjectReplay replay = replay(DELETED, story);

        assertThat(replay.conflict().isPresent()).isEqualTo(conflict);
        assertThat(decision(replay, false)).isEqualTo(decision);
    }

    @Test
    void aDeletionBelongsToTheWindowInWhichItBegins() {
        ObjectReplay earlier = replay(ALL, "a=1@git terminating > -");
        assertThat(earlier.isSelected()).isFalse();
        assertThat(earlier.deletionBeganEarlier()).isTrue();

        assertThat(replay(ALL, "a=1@git > a=1@git terminating > / > -").deletionEndedLater())
                .isEqualTo(3);
    }

    @Test
    void neverGuessesTheWriterOfADeletionOrARemoval() {
        String story = "a=1@git b=1@git > a=1@git > -";
        ObjectReplay replay = replay(BY_BAD, story);

        assertThat(replay.isSelected()).isFalse();
        assertThat(replay.unattributed()).containsExactly("data.b removed", "deleted");
        assertThat(decision(replay(BY_BAD.includingUnknown(), story), false))
                .isEqualTo("create a=1@git b=1@git");
    }

    @Test
    void countsTheWorkOfControllersApartFromTheWriters() {
        ObjectReplay replay = replay(ALL, "a=1@git > a=1@git b=1@kubelet > a=1@git > a=2@team");

        assertThat(replay.controllerChanges()).isEqualTo(2);
        assertThat(replay.writers()).containsExactly(Optional.of("team"));
    }
}
