package dev.quorate.manager.spec.codec;

import dev.quorate.manager.spec.value.EtcdFlag;
import dev.quorate.manager.spec.value.FlagNames;
import dev.quorate.manager.spec.value.InvalidValueException;
import dev.quorate.manager.spec.yaml.Field;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Reads and writes `spec.etcd.flags`.
final class FlagsFormat {
    /// More than any etcd version has.
    private static final int FLAGS_MAX = 200;

    private static final String REMEDY =
            "use flag names without leading dashes and one value each, for example snapshot-count:"
                    + " 10000";
    private static final String INTERVAL_REMEDY = "use milliseconds, for example 100ms";
    private static final String TIMING_REMEDY =
            "set election-timeout to about 10 times heartbeat-interval, for example 1s and 100ms";

    private final Map<String, String> values = new HashMap<>();
    private final Map<String, Field> fields = new HashMap<>();

    private final Optional<FlagNames> known;

    private FlagsFormat(Optional<FlagNames> known) {
        this.known = known;
    }

    /// Returns the type of the flags by name, with values in etcd's format.
    ///
    /// @param known the flags that etcd supports; empty to skip that check
    static ValueType<Map<String, String>> type(Optional<FlagNames> known) {
        return new ValueType<>(
                (field, _) -> Optional.of(flags(field, known)),
                FlagsFormat::yaml,
                REMEDY,
                "type: object, propertyNames: {pattern: '^[a-z][a-z0-9]*(-[a-z0-9]+)*$'},"
                        + " additionalProperties: {type: [string, number, boolean]}");
    }

    private static String yaml(Map<String, String> flags) {
        var lines = new StringBuilder();
        for (var flag : new TreeMap<>(flags).entrySet()) {
            var value = ValueType.quoted(new EtcdFlag(flag.getKey()).readable(flag.getValue()));
            lines.append(flag.getKey()).append(": ").append(value).append('\n');
        }
        return ValueType.block(lines.toString());
    }

    private static Map<String, String> flags(Field field, Optional<FlagNames> known) {
        var decoder = new FlagsFormat(known);
        var entries = field.entries(REMEDY);
        if (entries.size() > FLAGS_MAX) {
            field.refuse(
                    "%d flags exceed the limit of %d".formatted(entries.size(), FLAGS_MAX),
                    "list only flags that differ from etcd's defaults");
            return Map.of();
        }
        entries.forEach(decoder::read);
        decoder.checkTiming();
        return decoder.values;
    }

    private void read(Field field) {
        try {
            var flag = EtcdFlag.parse(field.name());
            var remedy = flag.isInterval() ? INTERVAL_REMEDY : REMEDY;
            field.read(value -> flag.value(value.text()), remedy)
                    .ifPresent(value -> values.put(flag.name(), value));
            fields.put(flag.name(), field);
            known.filter(names -> !names.has(flag))
                    .ifPresent(names ->
                            field.refuseKey(
                                    "etcd %s has no flag %s"
                                            .formatted(names.version(), flag.name()),
                                    names.remedyFor(flag)));
        } catch (InvalidValueException e) {
            field.refuseKey(String.valueOf(e.getMessage()), e.remedy());
        }
    }

    private void checkTiming() {
        var heartbeat = EtcdFlag.HEARTBEAT_INTERVAL.name();
        var election = EtcdFlag.ELECTION_TIMEOUT.name();
        if (!fields.keySet().equals(values.keySet())) {
            return;
        }
        var timing =
                new RaftTiming(
                        millis(heartbeat).orElse(RaftTiming.DEFAULT.heartbeatMillis()),
                        millis(election).orElse(RaftTiming.DEFAULT.electionMillis()));
        var blamed = Optional.ofNullable(fields.getOrDefault(election, fields.get(heartbeat)));
        blamed.ifPresent(field ->
                timing.problem().ifPresent(message -> field.refuse(message.text(), TIMING_REMEDY)));
    }

    private Optional<Long> millis(String flag) {
        return Optional.ofNullable(values.get(flag)).map(Long::parseLong);
    }
}
