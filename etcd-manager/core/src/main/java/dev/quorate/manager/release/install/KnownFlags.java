package dev.quorate.manager.release.install;

import dev.quorate.manager.json.RecordFile;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.EtcdBinary;
import dev.quorate.manager.release.ExternalCommand;
import dev.quorate.manager.release.Machine;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/// Lists the flags that an etcd binary supports by parsing its `--help`. Results are cached by
/// digest.
public final class KnownFlags {
    private static final Duration LIMIT = Duration.ofSeconds(10);

    /// etcd indents a flag by two spaces and its description by four (etcdmain/help.go).
    /// `--config-file` appears only in the usage at the top.
    private static final Pattern FLAG =
            Pattern.compile("^  (?:etcd )?--([a-z0-9][a-z0-9-]*)(?: .*)?$", Pattern.MULTILINE);

    /// Flags that make etcd exit immediately, so they are invalid for a member.
    private static final Set<String> NOT_FOR_MEMBERS = Set.of("version", "help");

    private final Machine machine;
    private final Path directory;

    /// @throws dev.quorate.OperatorException if no cache directory can be determined
    public KnownFlags(Machine machine) {
        this.machine = machine;
        this.directory = ReleaseCache.rootOf(machine).resolve("flags");
    }

    private record CachedFlags(int format, List<String> flags) {}

    /// Returns the sorted flag names without leading dashes.
    ///
    /// @throws dev.quorate.OperatorException if the binary does not match its pinned digest
    /// @throws IOException if it cannot be run or does not list its flags
    public Set<String> of(EtcdBinaries binaries) throws IOException, InterruptedException {
        var digest = binaries.digest(EtcdBinary.ETCD);
        var file = directory.resolve(digest + ".json");
        var cached = new RecordFile<>(file, CachedFlags.class).read();
        if (cached.isPresent()) {
            return new TreeSet<>(cached.get().flags);
        }
        var flags = readFlags(binaries.verified(EtcdBinary.ETCD), binaries.directory());
        ReleaseCache.prepare(directory);
        new RecordFile<>(file, CachedFlags.class).write(new CachedFlags(1, List.copyOf(flags)));
        return flags;
    }

    private Set<String> readFlags(Path etcd, Path workingDirectory)
            throws IOException, InterruptedException {
        var command =
                new ExternalCommand(
                        List.of(etcd.toString(), "--help"),
                        workingDirectory,
                        machine.scrubbedEnvironment());
        var flags = in(command.run(LIMIT).output());
        if (!flags.contains("data-dir")) {
            throw new IOException("%s --help does not list etcd's flags".formatted(etcd));
        }
        return flags;
    }

    static Set<String> in(String help) {
        var flags = new TreeSet<String>();
        FLAG.matcher(help).results().forEach(match -> flags.add(match.group(1)));
        flags.removeAll(NOT_FOR_MEMBERS);
        return flags;
    }
}
