package dev.quorate.cli.option;

import dev.quorate.app.backup.StoreChoice;
import dev.quorate.backup.repository.Stores;
import dev.quorate.manager.spec.value.StoreAddress;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The options that select a backup store other than the one in the spec.
public final class StoreOptions {
    private static final String PATH_STYLE = "s3-path-style";

    /// A command that can look up the store in a cluster's spec.
    public interface Configured {
        /// @param cluster null for the only cluster
        StoreAddress configuredStore(@Nullable String cluster) throws IOException;
    }

    /// Turns a path into a `file://` address. A bare name may be a bucket without its `s3://`, so
    /// it is a path only if that directory exists.
    public static final class PlainPath implements ITypeConverter<String> {
        @Override
        public String convert(String text) {
            boolean isPath =
                    text.matches("\\.{0,2}/.*")
                            || (!text.isEmpty() && Files.isDirectory(Path.of(text)));
            return isPath ? "file://" + Path.of(text).toAbsolutePath().normalize() : text;
        }
    }

    @Option(
            names = "--store",
            paramLabel = "ADDRESS",
            description =
                    "Backup store: a directory, s3://BUCKET/PREFIX or"
                        + " azure://ACCOUNT/CONTAINER/PREFIX (experimental). Default: the store in"
                        + " the spec, or the one in the state directory.",
            converter = PlainPath.class)
    @Nullable String store;

    @Option(
            names = "--s3-endpoint",
            paramLabel = "URL",
            description = "URL of an S3-compatible server for --store.")
    @Nullable String endpoint;

    @Option(names = "--s3-region", paramLabel = "REGION", description = "S3 region for --store.")
    @Nullable String region;

    @Option(
            names = "--s3-path-style",
            description = "Use path-style S3 URLs instead of virtual-hosted style.")
    boolean pathStyle;

    @Option(
            names = "--s3-ca",
            paramLabel = "FILE",
            description = "PEM file of CA certificates to trust for S3, instead of the system's.")
    @Nullable String ca;

    @Option(
            names = "--s3-profile",
            paramLabel = "NAME",
            description = "AWS profile for --store, instead of the AWS_* variables.")
    @Nullable String profile;

    @Option(
            names = "--s3-sse",
            paramLabel = "ALGORITHM",
            description =
                    "Server-side encryption to request for new objects: AES256, aws:kms or"
                            + " aws:kms:dsse.")
    @Nullable String sse;

    @Option(
            names = "--s3-kms-key-id",
            paramLabel = "KEY",
            description = "KMS key with which S3 encrypts new objects.")
    @Nullable String kmsKeyId;

    @Option(
            names = "--s3-storage-class",
            paramLabel = "CLASS",
            description = "S3 storage class of new objects.")
    @Nullable String storageClass;

    @Option(
            names = "--azure-endpoint",
            paramLabel = "URL",
            description =
                    "URL of the account's Blob service for --store, outside Azure's"
                            + " public cloud.")
    @Nullable String azureEndpoint;

    private Optional<Instant> time = Optional.empty();
    private Optional<StoreAddress> ofKit = Optional.empty();

    @Spec(Spec.Target.MIXEE)
    private CommandSpec command;

    /// Resolves a relative time once, so that suggested commands read the same objects.
    @Option(
            names = "--store-time",
            paramLabel = "TIME",
            description =
                    "Read a versioned bucket as it was just before this time, such as"
                        + " 2026-01-02T03:04:05Z or now-2h. Commands that write to the store refuse"
                        + " it.")
    void time(String text) {
        var now = Instant.now();
        Instant second = now.truncatedTo(ChronoUnit.SECONDS);
        time = Optional.of(TargetOptions.time("--store-time", text, second, command.commandLine()));
        if (time.get().isAfter(now)) {
            throw new ParameterException(
                    command.commandLine(), "--store-time: %s is in the future".formatted(text));
        }
    }

    /// Sets the store of a recovery kit, which applies without `--store`.
    public void defaultFromKit(StoreAddress address) {
        ofKit = Optional.of(address);
    }

    /// Returns the address given with `--store`, or else the kit's, or else the spec's address with
    /// `--store-time`, if any.
    public Optional<StoreAddress> address(CommandLine commandLine) throws IOException {
        var address = given(commandLine).map(Stores::complete).or(() -> ofKit);
        if (address.isEmpty()
                && time.isPresent()
                && commandLine.getCommand() instanceof Configured configured) {
            var source = commandLine.getParseResult().matchedOption("--from-cluster");
            var cluster = source != null ? source : command.findOption("--cluster");
            address =
                    Optional.of(
                            configured.configuredStore(
                                    cluster == null ? null : cluster.getValue()));
        }
        return address.map(each -> each.asOf(time));
    }

    /// Returns the address given with `--store`, or else another one, as of `--store-time`.
    public StoreAddress addressOr(StoreAddress otherwise, CommandLine commandLine) {
        return given(commandLine).map(Stores::complete).orElse(otherwise).asOf(time);
    }

    /// Returns the store of [#address], or else the configured one.
    public StoreChoice choice(CommandLine commandLine) throws IOException {
        return address(commandLine).map(StoreChoice::of).orElse(StoreChoice.CONFIGURED);
    }

    /// Returns the address given with `--store`, if any, for a command that writes to the store.
    public Optional<StoreAddress> addressForWriting(CommandLine commandLine) {
        return incompleteAddressForWriting(commandLine).map(Stores::complete);
    }

    /// Like [#addressForWriting], for a caller that completes the address from a stored one.
    public Optional<StoreAddress> incompleteAddressForWriting(CommandLine commandLine) {
        if (time.isPresent()) {
            throw new ParameterException(
                    commandLine, "--store-time is read-only, but this command writes to the store");
        }
        return given(commandLine);
    }

    private Optional<StoreAddress> given(CommandLine commandLine) {
        Map<String, String> settings = settings();
        if (store != null) {
            return Optional.of(StoreAddress.fromSettings(settings));
        }
        if (!settings.isEmpty()) {
            throw new ParameterException(
                    commandLine, "--%s-* options require --store".formatted(kindOf(settings)));
        }
        return Optional.empty();
    }

    /// Returns the kind of store, such as `s3`, that the first of these options is for.
    public static String kindOf(Map<String, String> settings) {
        return settings.keySet().iterator().next().split("-", 2)[0];
    }

    /// Returns the given options as command-line arguments.
    public List<String> arguments() {
        var arguments = location();
        arguments.addAll(timeArguments());
        return arguments;
    }

    /// Returns `--store-time` with an absolute time, if it was given.
    public List<String> timeArguments() {
        return time.map(past -> List.of("--store-time", past.toString())).orElse(List.of());
    }

    /// Returns the given options except `--store-time`.
    public List<String> location() {
        var arguments = new ArrayList<String>();
        settings()
                .forEach((name, value) -> {
                    arguments.add("--" + name);
                    if (!name.equals(PATH_STYLE)) {
                        arguments.add(value);
                    }
                });
        return arguments;
    }

    /// Returns the given options in the form of [StoreAddress#settings].
    private Map<String, String> settings() {
        var settings = new LinkedHashMap<String, String>();
        add(settings, "store", store);
        add(settings, "s3-endpoint", endpoint);
        add(settings, "s3-region", region);
        add(settings, PATH_STYLE, pathStyle ? "true" : null);
        add(settings, "s3-ca", ca);
        add(settings, "s3-profile", profile);
        add(settings, "s3-sse", sse);
        add(settings, "s3-kms-key-id", kmsKeyId);
        add(settings, "s3-storage-class", storageClass);
        add(settings, "azure-endpoint", azureEndpoint);
        return settings;
    }

    /// Adds a setting if its option was given.
    public static void add(Map<String, String> settings, String name, @Nullable String value) {
        if (value != null) {
            settings.put(name, value);
        }
    }
}
