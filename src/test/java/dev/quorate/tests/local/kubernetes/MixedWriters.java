package dev.quorate.tests.local.kubernetes;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Makes random changes as a bad writer and as two good ones. The good ones repeat theirs in a
/// second namespace.
final class MixedWriters {
    private static final List<String> OBJECTS =
            List.of("configmap/one", "configmap/two", "configmap/three", "deployment/web");

    private final RevertedPlane site;
    private final Random random;
    private final String hit;
    private final String spared;
    private final List<String> existing = new ArrayList<>(OBJECTS);
    private final List<String> story = new ArrayList<>();
    private boolean hasSidecar = true;

    MixedWriters(RevertedPlane site, Random random, String hit, String spared) {
        this.site = site;
        this.random = random;
        this.hit = hit;
        this.spared = spared;
    }

    void createObjects() throws Exception {
        String objects =
                Stream.of("one", "two", "three")
                                .map(name ->
                                        KubeRevertIT.configMap(name, "k0: old, k1: old, k2: old"))
                                .collect(Collectors.joining())
                        + KubeRevertIT.deployment(
                                "web",
                                "{name: main, image: localhost/old, env: [{name: K0, value: old}]},"
                                        + " {name: sidecar, image: localhost/old}");
        site.create(hit, objects);
        site.create(spared, objects);
    }

    void run(int changes, boolean withBadWriter) throws Exception {
        for (int i = 0; i < changes; i++) {
            String object = existing.get(random.nextInt(existing.size()));
            // Each value is new, so that every write changes both namespaces.
            String value = "v" + story.size();
            if (withBadWriter && random.nextBoolean()) {
                damage(object, value);
            } else {
                String manager = random.nextBoolean() ? "team-a" : "team-b";
                String patch = setField(object, value);
                patch(manager, object, patch);
                site.patch(manager, spared, object, patch);
            }
        }
    }

    private void damage(String object, String value) throws Exception {
        int choice = random.nextInt(10);
        if (choice == 0 && existing.size() > 2) {
            story.add("delete " + object);
            existing.remove(object);
            site.plane().kubectl("delete", "-n", hit, object);
        } else if (choice == 1) {
            story.add("create " + value);
            site.apply(RevertedPlane.BAD, hit, KubeRevertIT.configMap(value, "a: b"));
        } else if (choice <= 4 && object.startsWith("configmap")) {
            patch(RevertedPlane.BAD, object, "{data: {k%d: null}}".formatted(random.nextInt(4)));
        } else if (choice <= 4) {
            hasSidecar = !hasSidecar;
            patch(
                    RevertedPlane.BAD,
                    object,
                    container(
                            hasSidecar
                                    ? "name: sidecar, image: localhost/" + value
                                    : "name: sidecar, $patch: delete"));
        } else {
            patch(RevertedPlane.BAD, object, setField(object, value));
        }
    }

    private String setField(String object, String value) {
        if (object.startsWith("configmap")) {
            String patch =
                    random.nextInt(4) == 0
                            ? "{metadata: {labels: {k%d: %s}}}"
                            : "{data: {k%d: %s}}";
            return patch.formatted(random.nextInt(4), value);
        }
        return switch (random.nextInt(3)) {
            case 0 -> container("name: main, image: localhost/" + value);
            case 1 -> container("name: main, env: [{name: K0, value: %s}]".formatted(value));
            default -> "{spec: {minReadySeconds: %d}}".formatted(story.size() + 1);
        };
    }

    private static String container(String fields) {
        return "{spec: {template: {spec: {containers: [{%s}]}}}}".formatted(fields);
    }

    private void patch(String manager, String object, String patch) throws Exception {
        story.add(manager + " " + object + " " + patch);
        site.patch(manager, hit, object, patch);
    }

    String story() {
        return String.join("\n", story);
    }
}
