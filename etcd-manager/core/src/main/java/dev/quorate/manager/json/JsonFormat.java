package dev.quorate.manager.json;

import com.fasterxml.jackson.annotation.JsonInclude;

import dev.quorate.manager.spec.value.MemberId;

import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

/// The JSON format of the manager's records: member IDs as hexadecimal text, times in RFC 3339,
/// absent values omitted, and unknown fields ignored.
public final class JsonFormat {
    private static final JsonMapper MAPPER =
            JsonMapper.builder()
                    .addModule(
                            new SimpleModule()
                                    .addSerializer(MemberId.class, new MemberIdWriter())
                                    .addDeserializer(MemberId.class, new MemberIdReader()))
                    .disable(MapperFeature.SORT_PROPERTIES_ALPHABETICALLY)
                    .disable(DateTimeFeature.WRITE_DATES_AS_TIMESTAMPS)
                    .disable(DateTimeFeature.WRITE_DURATIONS_AS_TIMESTAMPS)
                    .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                    .changeDefaultPropertyInclusion(_ ->
                            JsonInclude.Value.construct(
                                    JsonInclude.Include.NON_ABSENT, JsonInclude.Include.ALWAYS))
                    .build();

    private JsonFormat() {}

    public static JsonMapper mapper() {
        return MAPPER;
    }

    /// Initializes Jackson and the reader of a type, so that the first read is fast.
    public static void preload(Class<?> type) {
        var _ = MAPPER.readerFor(type);
    }

    private static final class MemberIdWriter extends ValueSerializer<MemberId> {
        @Override
        public void serialize(MemberId id, JsonGenerator json, SerializationContext context)
                throws JacksonException {
            json.writeString(id.toString());
        }
    }

    private static final class MemberIdReader extends ValueDeserializer<MemberId> {
        @Override
        public MemberId deserialize(JsonParser json, DeserializationContext context)
                throws JacksonException {
            return MemberId.parse(json.getString());
        }
    }
}
