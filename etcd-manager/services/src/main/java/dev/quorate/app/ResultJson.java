package dev.quorate.app;

import com.fasterxml.jackson.annotation.JsonInclude;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.RemedyRenderer;
import dev.quorate.StableCode;
import dev.quorate.manager.json.JsonFormat;

import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.ser.std.ToStringSerializer;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/// Serializes the result records of services, so that every front end reports the same fields.
///
/// Only record components are written. An empty `Optional` is `null`, an `Instant` is RFC 3339
/// text, a `Duration` is a number of seconds with millisecond precision, and a `Path` is its text.
/// Enum constants are in lower case, except for error codes.
public final class ResultJson {
    private static final JsonMapper MAPPER =
            JsonFormat.mapper()
                    .rebuild()
                    .addModule(
                            new SimpleModule("results")
                                    .addSerializer(Duration.class, new Seconds())
                                    .addSerializer(Path.class, ToStringSerializer.instance)
                                    .addSerializer(Remedy.class, new Steps())
                                    .setSerializerModifier(new EnumSpelling()))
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

    /// Writes an empty string, which stands for an unknown value in Java, as `null`.
    public static final class NullIfEmpty extends ValueSerializer<String> {
        @Override
        public void serialize(String text, JsonGenerator json, SerializationContext context) {
            if (text.isEmpty()) {
                json.writeNull();
            } else {
                json.writeString(text);
            }
        }
    }

    /// Applies to enums that have no `@JsonValue`.
    private static final class EnumSpelling extends ValueSerializerModifier {
        private static final long serialVersionUID = 1;

        @Override
        public ValueSerializer<?> modifyEnumSerializer(
                SerializationConfig config,
                JavaType type,
                BeanDescription.Supplier description,
                ValueSerializer<?> standard) {
            if (type.hasRawClass(StableCode.class) || type.hasRawClass(ErrorCode.class)) {
                return standard;
            }
            return new LowerCase();
        }
    }

    /// Jackson's own feature uses the default locale, in which `I` may not become `i`.
    private static final class LowerCase extends ValueSerializer<Enum<?>> {
        @Override
        public void serialize(Enum<?> constant, JsonGenerator json, SerializationContext context) {
            json.writeString(constant.name().toLowerCase(Locale.ROOT));
        }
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
