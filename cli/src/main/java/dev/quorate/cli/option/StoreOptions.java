package dev.quorate.cli.option;

import dev.quorate.backup.inspect.ShellText;
import dev.quorate.manager.spec.value.StoreAddress;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The options that select a backup store other than the one in the spec.
public final class StoreOptions {
    /// Matches commands that accept these options. Schedule commands always use the spec's store.
    private static final Pattern COMMAND =
            Pattern.compile(
                    "quorate (?:backup (?!schedule)|restore |kube |dr )[^;:#\\n]*?-c [a-z0-9-]+");

    @Option(
            names = "--store",
            paramLabel = "ADDRESS",
            description =
                    "Backup store: file:///DIR or s3://BUCKET/PREFIX (default: the store in the"
                            + " spec, or the one in the state directory).")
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
            description = "PEM file of CA certificates to trust for S3, instead of the JDK's.")
    @Nullable String ca;

    @Option(
            names = "--s3-profile",
            paramLabel = "NAME",
            description = "AWS profile for --store, instead of the AWS_* variables.")
    @Nullable String profile;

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

    /// Returns the address given with `--store`, if any.
    public Optional<StoreAddress> address(CommandLine commandLine) {
        if (store == null) {
            if (arguments().stream().anyMatch(argument -> argument.startsWith("--s3-"))) {
                throw new ParameterException(commandLine, "--s3-* options require --store");
            }
            return Optional.empty();
        }
        return Optional.of(
                StoreAddress.parse(
                        store,
                        StoreAddress.Options.parse(
                                        Optional.ofNullable(endpoint),
                                        Optional.ofNullable(region),
                                        pathStyle,
                                        Optional.ofNullable(ca))
                                .with(
                                        Optional.ofNullable(profile),
                                        Optional.ofNullable(kmsKeyId),
                                        Optional.ofNullable(storageClass))));
    }

    /// Returns the given options as command-line arguments.
    public List<String> arguments() {
        var arguments = new ArrayList<String>();
        add(arguments, "--store", store);
        add(arguments, "--s3-endpoint", endpoint);
        add(arguments, "--s3-region", region);
        if (pathStyle) {
            arguments.add("--s3-path-style");
        }
        add(arguments, "--s3-ca", ca);
        add(arguments, "--s3-profile", profile);
        add(arguments, "--s3-kms-key-id", kmsKeyId);
        add(arguments, "--s3-storage-class", storageClass);
        return arguments;
    }

    /// Adds the given options to the commands in a remedy, so that they use the same store.
    public String addTo(String next) {
        return store == null || next.contains("--store")
                ? next
                : COMMAND.matcher(next)
                        .replaceAll(command ->
                                Matcher.quoteReplacement(
                                        command.group() + ShellText.arguments(arguments())));
    }

    private static void add(List<String> arguments, String name, @Nullable String value) {
        if (value != null) {
            arguments.add(name);
            arguments.add(value);
        }
    }
}
