package dev.quorate.backup.kubernetes;

import dev.quorate.KeyText;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Selects objects by their keys, so that other values need not be decoded. An empty part matches
/// everything.
///
/// @param kinds an object must have one of these
public record ObjectFilter(List<Kind> kinds, String namespace, String name) {
    /// Selects every kind. kubectl's category of this name leaves out ConfigMaps, Secrets and most
    /// other kinds, whose changes a comparison would then hide.
    private static final String ALL = "all";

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

    /// A kind as it was given to a command.
    ///
    /// @param name a singular or plural name in lower case
    /// @param group empty for any group
    public record Kind(String name, String group) {
        private static Kind parse(String text) {
            String[] parts = text.toLowerCase(Locale.ROOT).split("\\.", 2);
            return new Kind(
                    SHORT_NAMES.getOrDefault(parts[0], parts[0]), parts.length > 1 ? parts[1] : "");
        }

        public boolean matches(ResourceKey key) {
            return matchesResource(key.resource()) && matchesGroup(key);
        }

        /// Accepts the name and its plurals. A scan calls this for every key, so it builds no text.
        private boolean matchesResource(String resource) {
            int added = resource.length() - name.length();
            if (resource.startsWith(name)) {
                return added == 0
                        || (added == 1 && resource.endsWith("s"))
                        || (added == 2 && resource.endsWith("es"));
            }
            return added == 2
                    && name.endsWith("y")
                    && resource.endsWith("ies")
                    && resource.regionMatches(0, name, 0, name.length() - 1);
        }

        private boolean matchesGroup(ResourceKey key) {
            if (group.isEmpty()) {
                return true;
            }
            return key.group().isEmpty()
                    ? ProtobufSchema.hasGroup(group)
                    : group.equals(key.group());
        }

        /// Returns `KIND` or `KIND.GROUP`.
        public String text() {
            return group.isEmpty() ? name : name + "." + group;
        }
    }

    /// Returns the filter for every object in a namespace.
    public static ObjectFilter allIn(String namespace) {
        return new ObjectFilter(List.of(), namespace, "");
    }

    /// Returns the filter for one object.
    ///
    /// @param kind `KIND[.GROUP]`
    public static ObjectFilter named(String kind, String namespace, String name) {
        return new ObjectFilter(List.of(Kind.parse(kind)), namespace, name);
    }

    /// @param text `KIND[,KIND...]` or `KIND/NAME` as for kubectl, or `all`
    /// @throws IllegalArgumentException if the text has another form
    public static ObjectFilter parse(String text, String namespace) {
        String[] path = text.split("/", 2);
        var kinds = new ArrayList<Kind>();
        for (String kind : path[0].split(",", -1)) {
            kinds.add(Kind.parse(kind));
        }
        if (kinds.stream().anyMatch(kind -> kind.name().isEmpty())) {
            throw invalid(text, "a kind is empty");
        }
        boolean all = kinds.contains(new Kind(ALL, ""));
        if (path.length == 1) {
            return all ? allIn(namespace) : new ObjectFilter(List.copyOf(kinds), namespace, "");
        }
        if (all || kinds.size() > 1 || path[1].isEmpty()) {
            throw invalid(text, "KIND/NAME needs one kind and one name, such as deployment/web");
        }
        return named(path[0], namespace, path[1]);
    }

    private static IllegalArgumentException invalid(String text, String cause) {
        return new IllegalArgumentException("invalid selection '%s': %s".formatted(text, cause));
    }

    public boolean matches(ResourceKey key) {
        return (namespace.isEmpty() || namespace.equals(key.namespace()))
                && (name.isEmpty() || name.equals(key.name()))
                && matchesKind(key);
    }

    private boolean matchesKind(ResourceKey key) {
        for (Kind kind : kinds) {
            if (kind.matches(key)) {
                return true;
            }
        }
        return kinds.isEmpty();
    }

    /// Returns the text that [#parse] accepts, as a command-line argument.
    public String argument() {
        String listed =
                kinds.isEmpty()
                        ? ALL
                        : kinds.stream().map(Kind::text).collect(Collectors.joining(","));
        return KeyText.argument(name.isEmpty() ? listed : listed + "/" + name);
    }

    /// Returns the command-line arguments for a filter that has a kind and a name.
    public List<String> arguments() {
        var object = argument();
        return namespace.isEmpty()
                ? List.of(object)
                : List.of(object, "-n", KeyText.argument(namespace));
    }

    /// Describes a filter that has a kind and a name, such as `secret/db in namespace shop`.
    public String text() {
        Kind kind = kinds.getFirst();
        return new ResourceKey(kind.group(), kind.name(), namespace, name).text();
    }
}
