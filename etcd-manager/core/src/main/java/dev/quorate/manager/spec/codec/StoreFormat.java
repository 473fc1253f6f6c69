package dev.quorate.manager.spec.codec;

import static dev.quorate.manager.spec.codec.ValueType.parsed;

import dev.quorate.manager.spec.codec.Keys.Decoder;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.spec.value.StoreAddressParser;

import java.util.Optional;

/// Declares the address of the primary and the secondary backup store, and its options.
final class StoreFormat {
    static final String BUCKET = "use s3://bucket/prefix";
    private static final ValueType<StoreAddress> ADDRESS =
            parsed(
                            StoreAddress::parse,
                            "use file:///srv/backups or s3://bucket/prefix, or omit the field")
                    .pattern(StoreAddressParser.pattern());

    private StoreFormat() {}

    static Decoder<Optional<StoreAddress>> required(Keys<StoreAddress> keys) {
        var store = declare(keys.constraint("required: [store]"));
        return in -> {
            keys.mapping
                    .section(in)
                    .filter(section -> !section.has("store") && !section.has("s3"))
                    .ifPresent(section -> section.refuse("store", "is required", BUCKET));
            return store.get(in);
        };
    }

    static Decoder<Optional<StoreAddress>> declare(Keys<StoreAddress> keys) {
        var store = keys.key("store", ADDRESS, all -> all).optional("A directory or an S3 prefix.");
        return S3Format.declare(keys, store);
    }
}
