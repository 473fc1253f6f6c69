package dev.quorate.manager.host.ssh;

import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.host.DataFiles;
import dev.quorate.manager.host.Device;
import dev.quorate.manager.host.FailureClassifier;
import dev.quorate.manager.host.GuardScript;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.HostFacts.MemberProcess;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.host.MemberRecordFormat;
import dev.quorate.manager.host.QuarantineName;
import dev.quorate.manager.host.RecordReading;
import dev.quorate.manager.host.WalReader;
import dev.quorate.manager.spec.HostSpec;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/// Interprets the output of `inspect` in `read.sh`.
record ServerFacts(HostSpec host, ServerLayout layout, Map<String, String> values) {
    /// The index of the start time in `/proc/PID/stat` after the name, and its unit on Linux.
    private static final int START_TIME = 19;

    private static final Duration TICK = Duration.ofMillis(10);

    /// The last process of each unit. Its start is converted to this machine's clock only once,
    /// because callers recognize a process by that time.
    private static final Map<String, Start> STARTS = new ConcurrentHashMap<>();

    private record Start(String boot, Duration afterBoot, Instant at) {}

    static ServerFacts parse(HostSpec host, ServerLayout layout, String output) {
        var values = new HashMap<String, String>();
        output.lines()
                .map(line -> line.split("=", 2))
                .filter(pair -> pair.length == 2)
                .forEach(pair -> values.put(pair[0], pair[1]));
        return new ServerFacts(host, layout, values);
    }

    /// @throws IllegalArgumentException if the output is malformed
    HostFacts facts(Instant now) {
        var process = process(now);
        var stopped = process instanceof MemberProcess.None;
        var log = stopped ? HostFacts.logLines(text("log")) : List.<String>of();
        var blocks = value("free").split(" ", 2);
        var free = Long.parseLong(blocks[0]) * Long.parseLong(blocks[blocks.length - 1]);
        var record = record();
        return new HostFacts(
                record,
                process,
                HostFacts.Data.valueOf(value("data")),
                free,
                log.subList(Math.max(0, log.size() - HostFacts.LOG_LINES), log.size()),
                record instanceof RecordReading.Present(var started)
                                && started.state() == MemberRecord.State.STARTED
                        ? FailureClassifier.classifyFirstStart(log)
                        : FailureClassifier.classify(log),
                OptionalLong.empty(),
                WalReader.writer(bytes("wal")),
                record instanceof RecordReading.Present(var memberRecord)
                        ? device().change(host.dataDir(), memberRecord)
                        : "",
                stopped
                        && values.containsKey("record")
                        && (values.containsKey("readOnly")
                                || free < HostFacts.QUARANTINE_BYTES_MIN),
                Optional.of(
                        new HostFacts.Unit(
                                (int) number("NRestarts"), drift(!stopped), number("epoch"))),
                FencingToken.parse(value("token")),
                returned(),
                DataFiles.parse(text("files")));
    }

    RecordReading record() {
        return values.containsKey("record")
                ? MemberRecordFormat.read(bytes("record"))
                : new RecordReading.Absent();
    }

    Device device() {
        return new Device(number("device"));
    }

    private List<String> returned() {
        return Stream.of(value("returned").split(" ", -1))
                .filter(name -> QuarantineName.parse(name).isPresent())
                .toList();
    }

    String value(String key) {
        return values.getOrDefault(key, "");
    }

    private MemberProcess process(Instant now) {
        var stat = value("stat").split(" ", -1);
        // A process that exited during the inspection may be restarted too.
        var restarting = value("SubState").startsWith("auto-restart") || number("MainPID") != 0;
        if (stat.length <= START_TIME && !restarting) {
            return new MemberProcess.None();
        }
        var afterBoot =
                stat.length > START_TIME
                        ? TICK.multipliedBy(Long.parseLong(stat[START_TIME]))
                        : Duration.ofMillis(number("ExecMainStartTimestampMonotonic") / 1000);
        var age =
                Duration.ofMillis((long) (Double.parseDouble(value("uptime")) * 1000))
                        .minus(afterBoot);
        var seen = new Start(value("boot"), afterBoot, now.minus(age));
        var start =
                STARTS.merge(
                        host.peerUrl() + layout.unit(),
                        seen,
                        (known, _) ->
                                known.boot().equals(seen.boot())
                                                && known.afterBoot().equals(afterBoot)
                                        ? known
                                        : seen);
        return new MemberProcess.Running(number("pid"), start.at(), commandLine());
    }

    /// Returns etcd's command line or, before etcd runs, the one that it will have.
    private List<String> commandLine() {
        if (!value("commandLine").isEmpty()) {
            return List.of(text("commandLine").replaceFirst("\0$", "").split("\0", -1));
        }
        var words =
                new ArrayList<>(text("arguments").lines().skip(1 + GuardScript.BINARY).toList());
        if (words.size() > 1) {
            words.remove(1);
        }
        return words;
    }

    private List<String> drift(boolean running) {
        var drift = new ArrayList<String>();
        HostFacts.logLines(text("edited"))
                .forEach(line ->
                        drift.add(
                                line.replaceFirst(": FAILED$", " was edited")
                                        .replaceFirst(": FAILED .*", " is missing")));
        drift.addAll(addedDropIns(layout.unit(), value("DropInPaths")));
        if (running && number("MainPID") == 0 && values.containsKey("pid")) {
            drift.add("etcd was started outside " + layout.unit());
        } else if (running
                && values.containsKey("disabled")
                && !value("SubState").startsWith("stop")) {
            drift.add(layout.unit() + " is disabled, so the member does not start at boot");
        }
        return drift;
    }

    /// @param paths the value of `DropInPaths`
    static List<String> addedDropIns(String unit, String paths) {
        try {
            // Some distributions have drop-ins for all services.
            return UnitProperties.parse("DropInPaths=" + paths).list("DropInPaths").stream()
                    .filter(dropIn -> dropIn.contains("/" + unit + ".d/"))
                    .map("the drop-in %s was added"::formatted)
                    .toList();
        } catch (IllegalArgumentException unknown) {
            return List.of("a drop-in may have been added: " + unit + " " + unknown.getMessage());
        }
    }

    private long number(String key) {
        return value(key).isEmpty() ? 0 : Long.parseLong(value(key));
    }

    private byte[] bytes(String key) {
        return Base64.getDecoder().decode(value(key));
    }

    private String text(String key) {
        return new String(bytes(key), StandardCharsets.UTF_8);
    }
}
