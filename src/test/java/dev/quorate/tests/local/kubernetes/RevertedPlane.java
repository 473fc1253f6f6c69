package dev.quorate.tests.local.kubernetes;

import dev.quorate.restore.kubernetes.fields.FieldDifference;
import dev.quorate.restore.kubernetes.fields.FieldOwners;
import dev.quorate.restore.kubernetes.fields.ObjectDiff;
import dev.quorate.tests.local.adoption.AdoptedEtcd;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.hosts.ControlPlane;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.MissingNode;
import tools.jackson.databind.node.ObjectNode;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/// A control plane whose etcd is archived, with the writers and the commands of a test of `kube
/// revert`.
record RevertedPlane(ControlPlane plane, Quorate quorate, AdoptedEtcd prod) {
    static final String BAD = "deploy-pipeline";

    private static final JsonMapper JSON = new JsonMapper();

    static RevertedPlane start(ControlPlane plane, Quorate quorate, Path directory)
            throws Exception {
        var prod = new AdoptedEtcd(quorate, plane.etcd(), directory);
        prod.startDaemon();
        return new RevertedPlane(plane, quorate, prod);
    }

    /// Creates a namespace, with objects that `gitops` applies on the server.
    void create(String namespace, String objects) throws Exception {
        plane.kubectl("create", "namespace", namespace);
        plane.kubectl("wait", "-n", namespace, "serviceaccount/default", "--for=create");
        if (!objects.isEmpty()) {
            apply("gitops", namespace, objects, "--server-side");
        }
    }

    /// @param objects one on each line
    String apply(String manager, String namespace, String objects, String... options)
            throws Exception {
        return withInput(
                manager,
                namespace,
                objects,
                Stream.concat(Stream.of("apply"), Stream.of(options)).toArray(String[]::new));
    }

    String withInput(String manager, String namespace, String objects, String... arguments)
            throws Exception {
        var command = new ArrayList<>(List.of(arguments));
        command.addAll(List.of("-n", namespace, "--field-manager", manager, "-f", "-"));
        return plane.run(
                "---\n" + String.join("\n---\n", objects.lines().toList()),
                command.toArray(String[]::new));
    }

    /// Sends a strategic merge patch, or a merge patch for a custom resource.
    void patch(String manager, String namespace, String object, String patch) throws Exception {
        // kubectl takes a patch that begins with a brace for JSON.
        String type = object.startsWith("widget") ? "merge" : "strategic";
        plane.kubectl(
                "patch",
                "-n",
                namespace,
                object,
                "--field-manager",
                manager,
                "--type",
                type,
                "-p",
                "---\n" + patch);
    }

    /// Returns a missing node if the object does not exist.
    JsonNode get(String namespace, String what) throws Exception {
        return JSON.readTree(
                plane.kubectl(
                        "get",
                        "-n",
                        namespace,
                        what,
                        "--ignore-not-found",
                        "--show-managed-fields",
                        "-o",
                        "json"));
    }

    /// Returns each field of the objects that clients write, as its value and its owners.
    Map<String, String> fields(String namespace, String kinds) throws Exception {
        var fields = new TreeMap<String, String>();
        for (JsonNode object : get(namespace, kinds).path("items")) {
            String name =
                    object.path("kind").asString() + "/" + object.at("/metadata/name").asString();
            FieldOwners owners = FieldOwners.of(object);
            ObjectNode content = ObjectDiff.content((ObjectNode) object);
            content.withObjectProperty("metadata").remove("namespace");
            for (FieldDifference field :
                    new ObjectDiff().between(MissingNode.getInstance(), content)) {
                List<String> managers =
                        owners.ownersOf(field.path()).stream()
                                .map(owner -> owner.manager() + ":" + owner.operation())
                                .sorted()
                                .toList();
                if (!field.text().contains("deployment.kubernetes.io/revision")
                        && !name.endsWith("kube-root-ca.crt")) {
                    fields.put(name + " " + field.text(), field.after() + " " + managers);
                }
            }
        }
        return fields;
    }

    /// Returns a revision that is after all earlier changes, and before all later ones.
    long mark() throws Exception {
        return prod.put("/marker", "");
    }

    /// Returns the value of `--revisions` from a mark to now.
    String since(long mark) throws Exception {
        return mark + "-" + mark();
    }

    CommandRun revert(String... arguments) {
        var options =
                Stream.of(
                        "kube",
                        "revert",
                        "-c",
                        "prod",
                        "--kubeconfig",
                        plane.kubeconfig().toString(),
                        "--encryption-config",
                        plane.encryptionConfig().toString());
        return quorate.run(Stream.concat(options, Stream.of(arguments)).toArray(String[]::new));
    }

    /// Runs the command that a run has printed with this text, and confirms it.
    CommandRun follow(CommandRun run, String text) {
        String line =
                run.err()
                        .lines()
                        .filter(each -> each.contains("quorate kube revert") && each.contains(text))
                        .findFirst()
                        .orElseThrow(() -> new AssertionError(run));
        return quorate.run(
                (line.replaceFirst(".*?quorate ", "").replaceFirst(" +#.*", "") + " --confirm prod")
                        .split(" "));
    }
}
