package dev.quorate.manager.spec.codec;

import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.FlagNames;
import dev.quorate.manager.spec.yaml.CharacterCheck;
import dev.quorate.manager.spec.yaml.Position;
import dev.quorate.manager.spec.yaml.ProblemCollector;
import dev.quorate.manager.spec.yaml.ProblemCollector.TooManyProblemsException;
import dev.quorate.manager.spec.yaml.YamlDocument;
import dev.quorate.manager.spec.yaml.YamlNode;
import dev.quorate.manager.spec.yaml.YamlNode.Mapping;
import dev.quorate.manager.spec.yaml.YamlNode.Rejected;
import dev.quorate.manager.spec.yaml.YamlNode.Scalar;
import dev.quorate.manager.spec.yaml.YamlNode.Sequence;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/// Reads a spec, or reports all of its problems with their positions.
///
/// Validation has three stages, and each reports as many problems as it can: the bytes must be
/// text, the text must be plain YAML, and the field values must be valid and consistent. No names
/// are resolved and no directories are opened. [SpecFormat] declares the keys.
public final class SpecReader {
    private static final Path UNUSED_STORE = Path.of("/unused");

    /// Several entries for each of the hundreds of clusters that one daemon can monitor.
    private static final int PARSED_MAX = 2048;

    /// The valid stored specs. The daemon compares the same texts every second. Callers still read
    /// each text, so a result is never stale.
    private static final Map<StoredText, ClusterSpec> PARSED = new ConcurrentHashMap<>();

    private record StoredText(Path defaultStore, String text) {}

    private final Path defaultStore;
    private final Optional<FlagNames> knownFlags;
    private final Optional<ClusterSpec> current;
    private final Optional<LocalDefaults> local;
    private final Optional<ClusterSpec> source;

    /// @param defaultStore the backup store for specs that set none; no data directory may overlap
    ///   it
    public SpecReader(Path defaultStore) {
        this(defaultStore, Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());
    }

    private SpecReader(
            Path defaultStore,
            Optional<FlagNames> knownFlags,
            Optional<ClusterSpec> current,
            Optional<LocalDefaults> local,
            Optional<ClusterSpec> source) {
        this.local = local;
        this.defaultStore = defaultStore;
        this.knownFlags = knownFlags;
        this.current = current;
        this.source = source;
    }

    /// Returns a spec in which every optional key has its default value.
    public static ManagedSpec defaults() {
        var text =
                "{apiVersion: quorate.dev/v1, kind: EtcdCluster, metadata: {name: a}, spec:"
                        + " {members: 1, hosts: [{name: a, address: 192.0.2.1}]}}";
        return (ManagedSpec) new SpecReader(UNUSED_STORE).readStored("", text).orThrow();
    }

    /// Returns a reader that also rejects unknown etcd flags.
    ///
    /// @param flags the flags of the etcd version in the spec
    public SpecReader withKnownFlags(FlagNames flags) {
        return new SpecReader(defaultStore, Optional.of(flags), current, local, source);
    }

    /// Returns a reader that completes local hosts without ports or a data directory.
    public SpecReader withLocalDefaults(LocalDefaults defaults) {
        return new SpecReader(defaultStore, knownFlags, current, Optional.of(defaults), source);
    }

    /// Returns a reader that also rejects shrinking a running cluster by more than one step, such
    /// as from five members to one. In a file, that is usually a mistake.
    ///
    /// @param now the cluster's current spec
    public SpecReader withCurrentSpec(ClusterSpec now) {
        return new SpecReader(defaultStore, knownFlags, Optional.of(now), local, source);
    }

    /// Returns a reader that takes omitted settings from the source of a restore.
    public SpecReader inheriting(ClusterSpec restored) {
        return new SpecReader(defaultStore, knownFlags, current, local, Optional.of(restored));
    }

    /// Reads a spec that a user wrote.
    public SpecResult read(Path file) {
        return read(file, SpecOrigin.USER);
    }

    /// Reads a user's spec as that of a new cluster, without a state and without this machine's
    /// ports.
    public static SpecResult readAlone(Path file) {
        var hosts = new HashMap<String, HostSpec>();
        LocalDefaults placeholders =
                (_, name) -> hosts.computeIfAbsent(name, _ -> placeholder(name, hosts.size()));
        return new SpecReader(UNUSED_STORE).withLocalDefaults(placeholders).read(file);
    }

    /// Its ports are above those that a user would choose.
    private static HostSpec placeholder(String name, int number) {
        int port = 65_534 - 2 * number;
        Path data = UNUSED_STORE.resolveSibling("data-" + number);
        return new HostSpec(name, "127.0.0.1", "", true, port, port + 1, data);
    }

    /// Returns `metadata.name`. The other keys can only be judged with the cluster of that name.
    ///
    /// @throws dev.quorate.OperatorException with the file's problems, if it has no name
    public static String nameIn(Path file) {
        var ignored = new ProblemCollector(file.toString());
        try {
            Optional<YamlNode> name =
                    new SpecFile(file, ignored)
                            .read()
                            .flatMap(text -> YamlDocument.read(text, ignored))
                            .flatMap(root -> child(root, "metadata"))
                            .flatMap(metadata -> child(metadata, "name"));
            if (name.orElse(null) instanceof Scalar scalar && !scalar.isNull()) {
                return scalar.text();
            }
        } catch (TooManyProblemsException _) {
            // The next reading reports them.
        }
        return readAlone(file).orThrow().name();
    }

    private static Optional<YamlNode> child(YamlNode node, String key) {
        if (node instanceof Mapping mapping) {
            return mapping.entry(key).map(YamlNode.Entry::value);
        }
        return Optional.empty();
    }

    /// Reads a spec that [SpecWriter] wrote, with the relaxed rules of [SpecOrigin#STORED]. The
    /// member count is even after a command added or removed a single member.
    public SpecResult readStored(Path file) {
        return read(file, SpecOrigin.STORED);
    }

    /// Reads the text of a spec that [SpecWriter] wrote.
    public SpecResult readStored(String fileName, String text) {
        return read(fileName, text, SpecOrigin.STORED);
    }

    /// Reads a spec that is only compared, and may come from another machine. Returns empty if it
    /// is invalid.
    public static Optional<ClusterSpec> readPublished(String text) {
        SpecResult result = new SpecReader(UNUSED_STORE).readStored("", text);
        return result instanceof SpecResult.Valid(var spec) ? Optional.of(spec) : Optional.empty();
    }

    public SpecResult read(String fileName, String text, SpecOrigin origin) {
        return result(fileName, problems -> spec(text, problems, origin));
    }

    private SpecResult read(Path file, SpecOrigin origin) {
        return result(
                file.toString(),
                problems ->
                        new SpecFile(file, problems)
                                .read()
                                .flatMap(text -> spec(text, problems, origin)));
    }

    private static SpecResult result(
            String fileName, Function<ProblemCollector, Optional<ClusterSpec>> reading) {
        var problems = new ProblemCollector(fileName);
        try {
            var spec = reading.apply(problems);
            return problems.isEmpty()
                    ? new SpecResult.Valid(spec.orElseThrow())
                    : new SpecResult.Invalid(fileName, problems.sorted(), false);
        } catch (TooManyProblemsException _) {
            return new SpecResult.Invalid(fileName, problems.sorted(), true);
        }
    }

    private Optional<ClusterSpec> spec(String text, ProblemCollector problems, SpecOrigin origin) {
        if (origin != SpecOrigin.STORED || hasContext()) {
            return parse(text, problems, origin);
        }
        var key = new StoredText(defaultStore, text);
        ClusterSpec known = PARSED.get(key);
        if (known != null) {
            return Optional.of(known);
        }
        Optional<ClusterSpec> spec = parse(text, problems, origin);
        if (problems.isEmpty()) {
            if (PARSED.size() >= PARSED_MAX) {
                PARSED.clear();
            }
            PARSED.put(key, spec.orElseThrow());
        }
        return spec;
    }

    /// Returns whether a result depends on more than the text and the default store.
    private boolean hasContext() {
        return knownFlags.isPresent()
                || current.isPresent()
                || local.isPresent()
                || source.isPresent();
    }

    private Optional<ClusterSpec> parse(String text, ProblemCollector problems, SpecOrigin origin) {
        if (!CharacterCheck.passes(text, problems)) {
            return Optional.empty();
        }
        var root = YamlDocument.read(text, problems);
        if (root.isEmpty() && !problems.isEmpty()) {
            return Optional.empty();
        }
        var mapping = root.flatMap(node -> mapping(node, problems));
        if (mapping.isEmpty() && problems.isEmpty()) {
            refuseRoot(problems, "contains no spec");
        }
        return mapping.map(node -> CronZones.split(node, problems))
                .map(node -> source.map(from -> InheritedSettings.addTo(node, from)).orElse(node))
                .flatMap(node ->
                        new SpecFormat(origin, knownFlags, current.flatMap(SpecFormat::managedPart))
                                .decode(node, problems, defaultStore, local));
    }

    private static Optional<Mapping> mapping(YamlNode root, ProblemCollector problems) {
        switch (root) {
            case Mapping mapping -> {
                return Optional.of(mapping);
            }
            case Sequence list -> refuseRoot(problems, "is a list, not a mapping");
            case Scalar scalar when !scalar.isNull() ->
                    refuseRoot(problems, "is a single value, not a mapping");
            case Scalar scalar -> refuseRoot(problems, "contains no spec");
            case Rejected refused -> {}
        }
        return Optional.empty();
    }

    private static void refuseRoot(ProblemCollector problems, String message) {
        problems.add(
                Position.START,
                "",
                message,
                "start the file with apiVersion: quorate.dev/v1 and kind: EtcdCluster");
    }
}
