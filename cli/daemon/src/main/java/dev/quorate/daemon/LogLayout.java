package dev.quorate.daemon;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.encoder.EncoderBase;

import dev.quorate.ErrorText;
import dev.quorate.Remedy;
import dev.quorate.manager.release.Machine;

import org.jspecify.annotations.Nullable;

import tools.jackson.databind.json.JsonMapper;

import java.nio.charset.StandardCharsets;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;

/// Formats each log event as one line with named fields.
final class LogLayout extends EncoderBase<ILoggingEvent> {
    private static final JsonMapper JSON = new JsonMapper();

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSS'Z'", Locale.ROOT)
                    .withZone(ZoneOffset.UTC);

    /// Matches values that need no quotes.
    private static final Pattern PLAIN = Pattern.compile("[^\\s\"=\\p{Cntrl}]+");

    private final LogFormat format;
    private final boolean stackTraces;

    LogLayout(LogFormat format, boolean stackTraces) {
        this.stackTraces = stackTraces;
        this.format = format;
    }

    @Override
    public byte[] headerBytes() {
        return new byte[0];
    }

    @Override
    public byte[] footerBytes() {
        return new byte[0];
    }

    @Override
    public byte[] encode(ILoggingEvent event) {
        return (line(event) + "\n").getBytes(StandardCharsets.UTF_8);
    }

    String line(ILoggingEvent event) {
        return switch (format) {
            case TEXT -> text(event);
            case JSON -> JSON.writeValueAsString(document(event));
        };
    }

    private String text(ILoggingEvent event) {
        var line =
                new StringBuilder(
                        "%s %-5s %s".formatted(time(event), event.getLevel(), message(event)));
        fields(event)
                .forEach((name, value) ->
                        line.append(' ').append(name).append('=').append(quoted(value)));
        if (event.getThrowableProxy() != null) {
            line.append(stackTraces ? "\n" + error(event) : " error=" + quoted(error(event)));
        }
        return line.toString();
    }

    /// Replaces control characters, so that a message stays on one line.
    private static String message(ILoggingEvent event) {
        return ErrorText.plain(event.getFormattedMessage()).replaceAll("\\p{Cntrl}+", " ");
    }

    private static String quoted(String value) {
        return PLAIN.matcher(value).matches() ? value : JSON.writeValueAsString(value);
    }

    private Map<String, String> document(ILoggingEvent event) {
        var document = new LinkedHashMap<String, String>();
        document.put("time", time(event));
        document.put("level", event.getLevel().toString().toLowerCase(Locale.ROOT));
        document.put("message", ErrorText.plain(event.getFormattedMessage()));
        fields(event).forEach(document::putIfAbsent);
        document.put("logger", event.getLoggerName());
        if (event.getThrowableProxy() != null) {
            document.put("error", error(event));
        }
        return document;
    }

    private static String time(ILoggingEvent event) {
        return TIME.format(event.getInstant());
    }

    private static Map<String, String> fields(ILoggingEvent event) {
        var fields = new LinkedHashMap<String, String>();
        var pairs = event.getKeyValuePairs();
        (pairs == null ? List.<org.slf4j.event.KeyValuePair>of() : pairs)
                .forEach(pair -> fields.put(pair.key, fieldText(pair.value)));
        return fields;
    }

    private static String fieldText(@Nullable Object value) {
        if (value instanceof Remedy remedy) {
            return Machine.current().remedies().render(remedy).text();
        }
        return String.valueOf(value);
    }

    private String error(ILoggingEvent event) {
        var error = event.getThrowableProxy();
        String message = error.getMessage() == null ? "" : ": " + error.getMessage();
        return stackTraces
                ? ThrowableProxyUtil.asString(error).stripTrailing()
                : ErrorText.plain(error.getClassName() + message);
    }
}
