package dev.quorate.app;

import com.fasterxml.jackson.annotation.JsonInclude;

import dev.quorate.Remedy;
import dev.quorate.RemedyRenderer;
import dev.quorate.manager.json.JsonFormat;

import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

import java.time.Duration;
import java.util.List;

/// Serializes the result records of services, so that every front end reports the same fields.
///
/// Only record components are written. An empty `Optional` is `null`, an `Instant` is RFC 3339
/// text, and a `Duration` is a number of seconds with millisecond precision.
public final class ResultJson {
    private static final JsonMapper MAPPER =
            JsonFormat.mapper()
                    .rebuild()
                    .addModule(
                            new SimpleModule("results")
                                    .addSerializer(Duration.class, new Seconds())
                                    .addSerializer(Remedy.class, new Steps()))
                    .enable(MapperFeature.INFER_RECORD_GETTERS_FROM_COMPONENTS_ONLY)
                    .changeDefaultPropertyInclusion(_ ->
                            JsonInclude.Value.construct(
                                    JsonInclude.Include.ALWAYS, JsonInclude.Include.ALWAYS))
                    .build();

    private ResultJson() {}

    /// The result of every service call that lists things.
    public record Items<T>(List<T> items) {}

    public static JsonMapper mapper() {
        return MAPPER;
    }

    /// Converts a result, and completes every remedy in it.
    public static JsonNode tree(Object result, RemedyRenderer renderer) {
        return MAPPER.writer().withAttribute(RemedyRenderer.class, renderer).valueToTree(result);
    }

    private static final class Steps extends ValueSerializer<Remedy> {
        @Override
        public void serialize(Remedy remedy, JsonGenerator json, SerializationContext context) {
            Remedy complete =
                    context.getAttribute(RemedyRenderer.class) instanceof RemedyRenderer renderer
                            ? renderer.render(remedy)
                            : remedy;
            context.writeValue(json, complete.steps());
        }
    }

    private static final class Seconds extends ValueSerializer<Duration> {
        @Override
        public void serialize(Duration duration, JsonGenerator json, SerializationContext context) {
            json.writeNumber(duration.toMillis() / 1000.0);
        }
    }
}
