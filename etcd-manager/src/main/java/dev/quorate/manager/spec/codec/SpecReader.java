package dev.quorate.manager.spec.codec;

import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.FlagNames;
import dev.quorate.manager.spec.yaml.CharacterCheck;
import dev.quorate.manager.spec.yaml.Position;
import dev.quorate.manager.spec.yaml.ProblemCollector;
import dev.quorate.manager.spec.yaml.ProblemCollector.TooManyProblemsException;
import dev.quorate.manager.spec.yaml.YamlDocument;
import dev.quorate.manager.spec.yaml.YamlNode;
import dev.quorate.manager.spec.yaml.YamlNode.Mapping;
import dev.quorate.manager.spec.yaml.YamlNode.Refused;
import dev.quorate.manager.spec.yaml.YamlNode.Scalar;
import dev.quorate.manager.spec.yaml.YamlNode.Sequence;

import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Function;

/// Reads a specification, or finds everything that is wrong with it, each with its place.
///
/// Three stages, each of which goes on as far as it can: the bytes must be text, the text must be
/// plain YAML, and the fields must have values that make sense, alone and together. What keys there
/// are is also written down in `cluster-v1.schema.json`, for editors; a test holds both together.
/// Nothing is looked up: no name is resolved, no directory opened.
public final class SpecReader {
    private final Path defaultStore;
    private final Optional<FlagNames> known;
    private final Optional<ClusterSpec> living;

    /// @param defaultStore where backups go when a specification names no store; no data directory
    ///   may overlap with it
    public SpecReader(Path defaultStore) {
        this(defaultStore, Optional.empty(), Optional.empty());
    }

    private SpecReader(Path defaultStore, Optional<FlagNames> known, Optional<ClusterSpec> living) {
        this.defaultStore = defaultStore;
        this.known = known;
        this.living = living;
    }

    /// A reader that also refuses flags that etcd does not have.
    ///
    /// @param flags of the version that the specification names
    public SpecReader knowing(FlagNames flags) {
        return new SpecReader(defaultStore, Optional.of(flags), living);
    }

    /// A reader that also refuses to shrink a living cluster by more than one step, as from five
    /// voters to one: in a file that is more often a slip than a wish.
    ///
    /// @param now what the cluster is to be so far
    public SpecReader changing(ClusterSpec now) {
        return new SpecReader(defaultStore, known, Optional.of(now));
    }

    /// Reads what a person wrote.
    public SpecResult read(Path file) {
        return read(file, SpecOrigin.PERSON);
    }

    /// Reads what [SpecWriter] wrote, without the rules that only a person is held to: the number
    /// of voters is even after a single member was added or removed by command.
    public SpecResult readOwn(Path file) {
        return read(file, SpecOrigin.MANAGER);
    }

    /// The same of a text that was kept elsewhere.
    public SpecResult readOwn(String fileName, String text) {
        return read(fileName, text, SpecOrigin.MANAGER);
    }

    public SpecResult read(String fileName, String text, SpecOrigin author) {
        return result(fileName, problems -> spec(text, problems, author));
    }

    private SpecResult read(Path file, SpecOrigin author) {
        return result(
                file.toString(),
                problems ->
                        new SpecFile(file, problems)
                                .read()
                                .flatMap(text -> spec(text, problems, author)));
    }

    private static SpecResult result(
            String fileName, Function<ProblemCollector, Optional<ClusterSpec>> reading) {
        var problems = new ProblemCollector(fileName);
        try {
            var spec = reading.apply(problems);
            return problems.isEmpty()
                    ? new SpecResult.Valid(spec.orElseThrow())
                    : problems.toResult();
        } catch (TooManyProblemsException enough) {
            return problems.toResult();
        }
    }

    private Optional<ClusterSpec> spec(String text, ProblemCollector problems, SpecOrigin author) {
        if (!CharacterCheck.passes(text, problems)) {
            return Optional.empty();
        }
        var root = YamlDocument.read(text, problems);
        if (root.isEmpty() && !problems.isEmpty()) {
            return Optional.empty();
        }
        var mapping = root.flatMap(node -> mapping(node, problems));
        if (mapping.isEmpty() && problems.isEmpty()) {
            refuseRoot(problems, "holds no specification");
        }
        return mapping.flatMap(node ->
                new SpecDecoder(problems, defaultStore, author, known, living).decode(node));
    }

    private static Optional<Mapping> mapping(YamlNode root, ProblemCollector problems) {
        switch (root) {
            case Mapping mapping -> {
                return Optional.of(mapping);
            }
            case Sequence list -> refuseRoot(problems, "is a list, not a mapping");
            case Scalar scalar when !scalar.isNull() ->
                    refuseRoot(problems, "is a single value, not a mapping");
            case Scalar scalar -> refuseRoot(problems, "holds no specification");
            case Refused refused -> {}
        }
        return Optional.empty();
    }

    private static void refuseRoot(ProblemCollector problems, String message) {
        problems.add(
                Position.START,
                "",
                message,
                "begin with the lines apiVersion: quorate.dev/v1 and kind: EtcdCluster");
    }
}
