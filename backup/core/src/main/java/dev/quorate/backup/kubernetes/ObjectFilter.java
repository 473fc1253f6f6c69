package dev.quorate.backup.kubernetes;

import dev.quorate.KeyText;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Selects objects by their keys, so that other values need not be decoded. An empty part matches
/// everything.
///
/// @param kind a singular, plural or short name in lower case
public record ObjectFilter(String kind, String group, String namespace, String name) {
    private static final Map<String, String> SHORT_NAMES =
            Stream.of(
                            ("cj=cronjob cm=configmap crd=customresourcedefinition"
                                 + " deploy=deployment ds=daemonset ep=endpoints ev=event"
                                 + " hpa=horizontalpodautoscaler ing=ingress netpol=networkpolicy"
                                 + " no=node ns=namespace pdb=poddisruptionbudget po=pod"
                                 + " pv=persistentvolume pvc=persistentvolumeclaim"
                                 + " quota=resourcequota rc=replicationcontroller rs=replicaset"
                                 + " sa=serviceaccount sc=storageclass sts=statefulset svc=service")
                                    .split(" "))
                    .map(pair -> pair.split("="))
                    .collect(Collectors.toUnmodifiableMap(pair -> pair[0], pair -> pair[1]));

    /// @param text `KIND[.GROUP][/NAME]` as for kubectl, or empty
    public static ObjectFilter parse(String text, String namespace) {
        var path = text.split("/", 2);
        var type = path[0].toLowerCase(Locale.ROOT).split("\\.", 2);
        return new ObjectFilter(
                SHORT_NAMES.getOrDefault(type[0], type[0]),
                type.length > 1 ? type[1] : "",
                namespace,
                path.length > 1 ? path[1] : "");
    }

    public boolean matches(ResourceKey key) {
        return (namespace.isEmpty() || namespace.equals(key.namespace()))
                && (name.isEmpty() || name.equals(key.name()))
                && (kind.isEmpty()
                        || List.of(kind, kind + "s", kind + "es", kind.replaceFirst("y$", "ies"))
                                .contains(key.resource()))
                && (group.isEmpty()
                        || (key.group().isEmpty()
                                ? ProtobufSchema.hasGroup(group)
                                : group.equals(key.group())));
    }

    /// Returns the command-line arguments for a filter that has a kind and a name.
    public List<String> arguments() {
        var object = KeyText.argument(kind + (group.isEmpty() ? "" : "." + group) + "/" + name);
        return namespace.isEmpty()
                ? List.of(object)
                : List.of(object, "-n", KeyText.argument(namespace));
    }

    /// Returns a description for messages, such as `secret/db in namespace shop`.
    public String text() {
        return new ResourceKey(group, kind, namespace, name).text();
    }
}
