package dev.quorate.manager.spec.codec;

import static dev.quorate.manager.spec.codec.ValueType.parsed;

import dev.quorate.manager.spec.codec.Keys.Decoder;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.spec.value.StoreAddressParser;
import dev.quorate.manager.spec.yaml.Section;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Declares the address of the primary and the secondary backup store, and its options.
final class StoreFormat {
    private static final ValueType<StoreAddress> ADDRESS =
            parsed(
                            StoreAddress::parse,
                            "use file:///srv/backups, s3://bucket/prefix or"
                                    + " azure://account/container/prefix, or omit the field")
                    .pattern(StoreAddressParser.pattern());

    /// Adds options to an address, or returns empty if they are for another kind of store.
    interface Completion {
        Optional<StoreAddress> addTo(StoreAddress address);
    }

    /// The mapping with the options of one kind of store.
    ///
    /// @param example an address to which they apply
    record Options(String key, String example, Declaration mapping, Decoder<Completion> decoder) {}

    private StoreFormat() {}

    static Decoder<Optional<StoreAddress>> required(Keys<StoreAddress> keys) {
        var store = declare(keys.constraint("required: [store]"));
        return in -> {
            keys.mapping
                    .section(in)
                    .filter(section ->
                            !section.has("store")
                                    && StoreAddressParser.optionKeys().stream()
                                            .noneMatch(section::has))
                    .ifPresent(section ->
                            section.refuse("store", "is required", "use s3://bucket/prefix"));
            return store.get(in);
        };
    }

    static Decoder<Optional<StoreAddress>> declare(Keys<StoreAddress> keys) {
        var store =
                keys.key("store", ADDRESS, all -> all)
                        .optional("A directory, or a prefix in S3 or in Azure Blob Storage.");
        List<Options> kinds = List.of(S3Format.declare(keys), AzureFormat.declare(keys));
        keys.constraint(
                kinds.stream()
                        .map(kind -> kind.key() + ": [store]")
                        .collect(Collectors.joining(", ", "dependentRequired: {", "}")));
        return in -> {
            Optional<StoreAddress> address = store.read(in);
            for (Options kind : kinds) {
                address = withOptions(address, kind, store, in);
            }
            return address;
        };
    }

    private static Optional<StoreAddress> withOptions(
            Optional<StoreAddress> address, Options kind, Key<StoreAddress> store, Section in) {
        Optional<Completion> options = kind.mapping().section(in).map(kind.decoder()::get);
        if (options.isEmpty()) {
            return address;
        }
        if (!store.has(in)) {
            store.refuse(
                    in,
                    "is required when %s is set".formatted(kind.key()),
                    "use " + kind.example());
        }
        if (address.isEmpty()) {
            return address;
        }
        Optional<StoreAddress> completed = options.get().addTo(address.get());
        if (completed.isPresent()) {
            return completed;
        }
        kind.mapping()
                .refuse(
                        in,
                        "is set, but the store is " + StoreAddressParser.describe(address.get()),
                        "remove %s, or set store: %s".formatted(kind.key(), kind.example()));
        return address;
    }
}
