package dev.quorate.manager.apply;

import dev.quorate.Subcommand;
import dev.quorate.io.DiskReserve;
import dev.quorate.manager.host.DataFiles;
import dev.quorate.manager.host.Host;
import dev.quorate.manager.host.PackedFile;
import dev.quorate.manager.host.Upload;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;

import java.io.IOException;
import java.lang.annotation.Target;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Prepares the data of all members of a managed cluster together, and uploads it to all servers at
/// once. Each step of the planner then only renames a directory. A step that is repeated prepares
/// its data again, unless the data is still there.
public final class StagedMembers implements RestoredData {
    private final RestoredData tool;
    private final ManagedSpec spec;
    private final Host hosts;
    private final FanOut fanOut;
    private final Map<String, Path> prepared = new HashMap<>();
    private final Map<String, Path> handedOut = new HashMap<>();
    private List<Placement> deferred = List.of();

    /// @param hosts must be fenced with the operation lock
    public StagedMembers(RestoredData tool, ManagedSpec spec, Host hosts, FanOut fanOut) {
        this.tool = tool;
        this.spec = spec;
        this.hosts = hosts;
        this.fanOut = fanOut;
    }

    /// Stages these members when the first step asks for data. The planner has accepted the hosts
    /// by then.
    public StagedMembers atFirstStep(List<Placement> members) {
        deferred = members;
        return this;
    }

    /// Stages these members now.
    public void stage(List<Placement> members, NewCluster formed)
            throws IOException, InterruptedException {
        if (members.isEmpty()) {
            return;
        }
        handedOut.clear();
        var targets = new ArrayList<Target>();
        for (Placement member : members) {
            HostSpec host = host(member);
            targets.add(new Target(member.member(), tool.workDirectory(host), !host.local()));
        }
        List<Path> directories = tool.prepareAll(targets, formed);
        for (int i = 0; i < members.size(); i++) {
            prepared.put(members.get(i).member(), directories.get(i));
        }
        long bytes = DataFiles.list(directories.getFirst().resolve("member")).bytes();
        try (var database = PackedFile.shared()) {
            new Uploads(fanOut, this::requireSpace, bytes)
                    .run(
                            members,
                            member ->
                                    hosts.stageData(
                                            host(member),
                                            Upload.ofMember(
                                                    directories.get(members.indexOf(member)),
                                                    database)));
        }
    }

    /// Fails if a server lacks the space for the staged data. The data of a local member is already
    /// on its disk.
    private void requireSpace(String name, long bytes) throws IOException {
        HostSpec host = spec.host(name).orElseThrow();
        if (!host.local()) {
            requireSpace(spec, host, hosts.inspect(host).freeBytes(), bytes);
        }
    }

    /// Refuses unless the data of a member and the reserve fit into the free space of its host.
    public static void requireSpace(ManagedSpec spec, HostSpec host, long freeBytes, long bytes) {
        DiskReserve.requireOnHost(
                "%s on host %s".formatted(host.dataDir(), host.name()),
                freeBytes,
                bytes,
                Subcommand.MEMBER_QUARANTINE_LIST
                        .on(spec.name())
                        .comment("shows data that can be purged"));
    }

    /// Deletes the data that was uploaded for a member, unless a step has taken it.
    public void discard(Placement member) throws IOException {
        if (prepared.remove(member.member()) != null) {
            hosts.discardStaged(host(member));
        }
    }

    private HostSpec host(Placement member) {
        return spec.host(member.host()).orElseThrow();
    }

    @Override
    public Path prepare(String member, NewCluster formed, Path near)
            throws IOException, InterruptedException {
        List<Placement> members = deferred;
        deferred = List.of();
        stage(members, formed);
        Path directory = prepared.remove(member);
        if (directory != null) {
            handedOut.put(member, directory);
            return directory;
        }

        // The tool may have moved its snapshot into these directories.
        Path earlier = handedOut.get(member);
        if (earlier != null && Files.exists(earlier.resolve("member"))) {
            return earlier;
        }
        handedOut.remove(member);
        return tool.prepare(member, formed, near);
    }

    @Override
    public Path workDirectory(HostSpec host) throws IOException {
        return tool.workDirectory(host);
    }

    @Override
    public void delete(String member, Path near) throws IOException, InterruptedException {
        tool.delete(member, near);
    }
}
