package dev.quorate.restore.adopted;

import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.host.DataFiles;
import dev.quorate.manager.host.FailureClassifier;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.WalReader;
import dev.quorate.manager.host.ssh.AdoptedNode;
import dev.quorate.manager.node.LogHeader;
import dev.quorate.manager.node.NodeFacts;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.NodeView;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;

/// Interprets the output of `inspect_member` in `member.sh`, and of `inspect` in `volume.sh`.
public record NodeReport(Map<String, String> values) {
    /// The log index up to which a restore explains data that is behind what the member had
    /// applied. The first segment can show a restore for millions of entries, and would hide later
    /// rollbacks.
    private static final long RESTORED_INDEX_MAX = 50_000;

    private static final int LOG_START_BYTES = 1 << 20;

    private static final String MALFORMED = "the output of the script is malformed";

    public static NodeReport parse(String output) {
        var values = new HashMap<String, String>();
        output.lines()
                .map(line -> line.split("=", 2))
                .filter(pair -> pair.length == 2)
                .forEach(pair -> values.putIfAbsent(pair[0], pair[1]));
        return new NodeReport(values);
    }

    /// @throws IOException if the output is malformed
    public NodeFacts facts(NodeFacts.Settings settings) throws IOException {
        Data data = data(Stream.of(value("dataMount"), value("logMount")).distinct().toList());
        try {
            return new NodeFacts(
                    settings,
                    service(),
                    data.storage(),
                    data.log(),
                    FencingToken.parse(value("token")),
                    values.containsKey("changing"),
                    values.containsKey("kubeadm"),
                    Optional.empty());
        } catch (IllegalArgumentException malformed) {
            throw new IOException(MALFORMED, malformed);
        }
    }

    /// The part of the facts that the files show.
    public record Data(NodeFacts.Storage storage, NodeFacts.Log log) {}

    /// @param mounts the names of the volumes
    /// @throws IOException if the output is malformed
    public Data data(List<String> mounts) throws IOException {
        try {
            DataFiles files = DataFiles.parse(AdoptedNode.decoded(value("files")));
            return new Data(storage(files, mounts), log(files));
        } catch (IllegalArgumentException malformed) {
            throw new IOException(MALFORMED, malformed);
        }
    }

    private NodeFacts.Service service() {
        Optional<Duration> age = Optional.empty();
        if (!value("age").isEmpty()) {
            age = Optional.of(Duration.ofMillis(Long.parseLong(value("age"))));
        }
        List<String> lastRun = HostFacts.logLines(AdoptedNode.decoded(value("log")));
        return new NodeFacts.Service(
                NodeView.Activity.valueOf(value("activity")),
                age,
                FailureClassifier.classify(lastRun));
    }

    private NodeFacts.Storage storage(DataFiles files, List<String> mounts) {
        return new NodeFacts.Storage(
                HostView.Data.valueOf(value("data")),
                files,
                mounts,
                Long.parseLong(value("dataFree")),
                Long.parseLong(value("logFree")),
                !values.containsKey("readOnly"));
    }

    private NodeFacts.Log log(DataFiles files) throws IOException {
        OptionalLong lastIndex = OptionalLong.empty();
        if (values.containsKey("logStart")
                && files.versions().containsKey("wal/" + LogHeader.SEGMENT)) {
            try (var start = new GZIPInputStream(new ByteArrayInputStream(bytes("logStart")))) {
                lastIndex = WalReader.lastIndexOfShortLog(start.readNBytes(LOG_START_BYTES));
            }
        }
        long committedIndex = WalReader.committedIndex(value("samples"));
        boolean restored =
                WalReader.restored(bytes("origin")) && committedIndex < RESTORED_INDEX_MAX;
        return new NodeFacts.Log(
                WalReader.writer(bytes("head")),
                lastIndex,
                committedIndex,
                restored,
                WalReader.blank(bytes("origin")));
    }

    private String value(String key) {
        return values.getOrDefault(key, "");
    }

    private byte[] bytes(String key) {
        return Base64.getDecoder().decode(value(key));
    }
}
