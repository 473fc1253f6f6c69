package dev.quorate.restore.kubernetes.fields;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import tools.jackson.core.json.JsonReadFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

class ObjectDiffTest {
    private static final JsonMapper JSON =
            JsonMapper.builder()
                    .enable(
                            JsonReadFeature.ALLOW_SINGLE_QUOTES,
                            JsonReadFeature.ALLOW_UNQUOTED_PROPERTY_NAMES)
                    .build();

    /// `containers` and their `env` have the key `name`. `args` has none.
    private final ObjectDiff diff =
            new ObjectDiff()
                    .withKeysOf(
                            json(
                                    """
                                    {metadata: {managedFields: [{fieldsV1: {'f:containers': {'k:{"name":"a"}': {'f:args': {}, 'f:env': {'k:{"name":"X"}': {}}}}}}]}}
                                    """));

    static ObjectNode json(String text) {
        return (ObjectNode) JSON.readTree(text);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
                    {data: {'app.properties': 'a'}}      | {data: {'app.properties': 'b'}}                  | data["app.properties"]
                    {data: {app: {properties: 'a'}}}     | {}                                               | data.app.properties
                    {containers: [{name: 'a', image: 1}]} | {containers: [{name: 'b'}, {name: 'a', image: 2}]} | containers[name=a].image;containers[name=b]
                    {containers: [{name: 'a', args: [1]}]} | {containers: [{name: 'a', args: [1, 2]}]}      | containers[name=a].args
                    {containers: [{name: 'a'}, {name: 'b'}]} | {containers: [{name: 'b'}, {name: 'a'}]}     | containers (order)
                    {containers: [{name: 'a', env: [{name: 'X'}]}]} | {containers: [{name: 'a', env: [{name: 'X'}, {name: 'X'}]}]} | containers[name=a].env
                    {volume: {}}                         | {volume: {emptyDir: {}}}                         | volume.emptyDir
                    {weight: 1.0, size: 2}               | {weight: 1, size: 3}                             | size
                    """)
    void namesEachChangedField(String before, String after, String paths) {
        assertThat(diff.between(json(before), json(after)))
                .extracting(FieldDifference::text)
                .containsExactly(paths.split(";"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    {data: {a: 1}} | {data: {a: 1, b: 2}} | {data: {a: 0}} | true  | {data: {a: 0, b: 2}}
                    {data: {a: 1}} | {data: {a: 2}}       | {data: {a: 0}} | false | {data: {a: 2}}
                    {data: {a: 1}} | {}                   | {data: {a: 1, b: 0}} | true | {data: {b: 0}}
                    {data: {a: 1}} | {}                   | {data: {a: 1}} | true  | {}
                    {}             | {data: {}}           | {data: {a: 0}} | false | {data: {a: 0}}
                    {containers: [{name: 'a'}]} | {containers: [{name: 'a'}, {name: 'c'}]} | {containers: [{name: 'a'}, {name: 'b'}]} | true | {containers: [{name: 'a'}, {name: 'b'}, {name: 'c'}]}
                    {containers: [{name: 'a', image: 1}]} | {containers: [{name: 'a', image: 1, cpu: 2}]} | {} | false | {containers: [{name: 'a', image: 1, cpu: 2}]}
                    {containers: [{name: 'a'}, {name: 'b'}]} | {containers: [{name: 'b'}, {name: 'a'}]} | {containers: [{name: 'a'}, {name: 'x'}, {name: 'b'}]} | true | {containers: [{name: 'b'}, {name: 'x'}, {name: 'a'}]}
                    """,
            quoteCharacter = '`')
    void repeatsADifferenceInAnotherVersion(
            String before, String after, String other, boolean fits, String result) {
        ObjectNode edited = json(other);
        var edit = new FieldEdit(diff.between(json(before), json(after)).getFirst(), json(after));

        assertThat(edit.fits(edited)).isEqualTo(fits);
        edit.applyTo(edited);
        assertThat(edited).isEqualTo(json(result));
    }

    @Test
    void theDifferencesTurnAnyVersionIntoAnother() {
        var random = new Random(1);
        for (int round = 0; round < 2000; round++) {
            ObjectNode before = randomObject(random);
            ObjectNode after = randomObject(random);
            ObjectNode edited = before.deepCopy();

            diff.between(before, after)
                    .forEach(difference -> new FieldEdit(difference, after).applyTo(edited));

            assertThat(edited).as("from %s", before).isEqualTo(after);
        }
    }

    private static ObjectNode randomObject(Random random) {
        ObjectNode object = JSON.createObjectNode();
        var names = new ArrayList<>(List.of("a", "b", "c", "d"));
        Collections.shuffle(names, random);
        for (String name : names.subList(0, random.nextInt(5))) {
            ObjectNode container =
                    object.withArrayProperty("containers").addObject().put("name", name);
            switch (random.nextInt(5)) {
                case 0 ->
                        container
                                .putArray("env")
                                .addObject()
                                .put("name", "X")
                                .put("value", random.nextInt(2));
                case 1 -> container.putObject("resources");
                case 2 ->
                        container
                                .putObject("resources")
                                .putObject("limits")
                                .put("cpu", random.nextInt(2));
                case 3 -> container.put("resources", "none");
                default -> {}
            }
        }
        return object;
    }

    @Test
    void aMergePatchHasOnlyTheChangedFields() {
        assertThat(
                        ObjectDiff.mergePatch(
                                json("{data: {a: 1, b: 1, c: 1}, list: [1]}"),
                                json("{data: {a: 1, b: 2}, list: [1, 2]}")))
                .isEqualTo(json("{data: {b: 2, c: null}, list: [1, 2]}"));
    }

    @Test
    void onlyACustomResourceKeepsItsNulls() {
        assertThat(
                        ObjectDiff.content(json("{apiVersion: 'apps/v1', spec: {a: null}}"))
                                .path("spec"))
                .isEmpty();
        assertThat(
                        ObjectDiff.content(json("{apiVersion: 'example.com/v1', spec: {a: null}}"))
                                .at("/spec/a")
                                .isNull())
                .isTrue();
    }
}
